import Base
import JSON
import KubeClientCore

/// The state of a release, or of one of its stages.
public enum ReleasePhase: String, Sendable {
  case pending = "Pending"
  case running = "Running"
  case awaitingApproval = "AwaitingApproval"
  case succeeded = "Succeeded"
  case failed = "Failed"
  /// A newer release has started to deploy.
  case superseded = "Superseded"

  public var isFinal: Bool { [.succeeded, .failed, .superseded].contains(self) }

  init?(_ json: JSONValue) { self.init(rawValue: json.string ?? "") }
}

/// The complete state of a release. The controller stores nothing else.
public struct ReleaseStatus: Hashable, Sendable {
  public var phase: ReleasePhase
  public var message: String?
  public var stages: [ReleaseStageStatus]
  var commit: GitCommit?
  /// The image reference by digest.
  var image: String?
  var lastLines: String?
  /// Whether the image was set on the workload. It is set only once, because setting it again would
  /// restart a canary that was rolled back.
  var isImageSet: Bool
  /// The state of the webhook call, or nil if none is needed.
  var notification: ReleasePhase?

  init(_ json: JSONValue) {
    phase = ReleasePhase(json.at("phase")) ?? .pending
    message = json["message"]?.string
    stages = json.at("stages").elements.map(ReleaseStageStatus.init)
    commit = GitCommit(json.at("commit"))
    image = json["image"]?.string
    lastLines = json["lastLines"]?.string
    isImageSet = json["imageSet"] == true
    notification = ReleasePhase(json.at("notification"))
  }

  var json: JSONValue {
    JSONValue.null.merging([
      "phase": .string(phase.rawValue), "message": .optionalString(message),
      "stages": .array(stages.map(\.json)), "commit": commit?.json ?? .null,
      "image": .optionalString(image), "lastLines": .optionalString(lastLines),
      "imageSet": isImageSet ? true : .null,
      "notification": .optionalString(notification?.rawValue),
    ])
  }

  /// Returns the progress of a stage, which is empty before the stage starts.
  subscript(stage: Pipeline.Stage) -> ReleaseStageStatus {
    stages.first { $0.name == stage.name } ?? ReleaseStageStatus(["name": .string(stage.name)])
  }
}

/// The progress of one stage of a release.
public struct ReleaseStageStatus: Hashable, Sendable {
  public let name: String
  public var phase: ReleasePhase
  /// The name of the stage's Job. The stages `approve` and `deploy` have none.
  public var job: String?
  var startTime: WallTime?
  var endTime: WallTime?

  init(_ json: JSONValue) {
    name = json["name"]?.string ?? ""
    phase = ReleasePhase(json.at("phase")) ?? .pending
    job = json["job"]?.string
    startTime = json["startTime"]?.time
    endTime = json["endTime"]?.time
  }

  public var duration: Duration? {
    guard let startTime, let endTime else { return nil }
    return .milliseconds(max(0, endTime.milliseconds - startTime.milliseconds))
  }

  var json: JSONValue {
    JSONValue.null.merging([
      "name": .string(name), "phase": .string(phase.rawValue), "job": .optionalString(job),
      "startTime": .optionalString(startTime?.rfc3339Micro),
      "endTime": .optionalString(endTime?.rfc3339Micro),
    ])
  }
}
