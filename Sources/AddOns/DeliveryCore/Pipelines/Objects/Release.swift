public import JSON
public import KubeClientCore

/// A Release object, which tracks one commit through a pipeline and is kept afterwards as history.
public struct Release: Sendable {
  let object: JSONValue
  public let objectReference: APIObjectReference
  public var status: ReleaseStatus

  public static let collection = WatchedCollection("keelson.dev/v1", "Release")

  public init(_ object: JSONValue) {
    self.object = object
    objectReference = Self.collection.objectReference(
      of: object.name, in: object.at("metadata", "namespace").string)
    status = ReleaseStatus(object.at("status"))
  }

  public var name: String { objectReference.name }
  public var isApproved: Bool { object.at("spec", "approved") == true }
  var pipelineName: String { object.at("spec", "pipeline").string ?? "" }
  var revision: String? { object.at("spec", "revision").string }
  var creationTime: String { object.at("metadata", "creationTimestamp").string ?? "" }

  /// The sequence number: 7 for the release `web-7` of the pipeline `web`, and 0 for any other form
  /// of name.
  var number: Int64 {
    let digits = name.hasPrefix(pipelineName + "-") ? name.dropFirst(pipelineName.count + 1) : ""
    return Int64(UInt32(digits) ?? 0)
  }

  /// A summary for users: the release's state, its commit, and the last log lines of a failure.
  public var report: String {
    let headline = "\(name): \(status.message ?? status.phase.rawValue)"
    return [headline, status.commit?.description, status.lastLines].compactMap(\.self)
      .joined(separator: "\n")
  }

  /// The body of the webhook. Chat services show its `text`.
  var webhookBody: JSONValue {
    status.json.merging([
      "version": 1, "text": .string(report),
      "namespace": .optionalString(objectReference.namespace),
      "pipeline": .string(pipelineName), "release": .string(name), "notification": .null,
    ])
  }

  /// The write that stores `status`, or an empty array if the status is unchanged.
  var statusWrites: [APIWrite] {
    status.json == object.at("status")
      ? [] : [.replaceStatus(objectReference, status.json, observed: object)]
  }
}
