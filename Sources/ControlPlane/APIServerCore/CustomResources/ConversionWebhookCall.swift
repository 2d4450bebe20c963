import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit
import Schemas

/// One call to a CRD's conversion webhook (apiextensions.k8s.io ConversionReview).
struct ConversionWebhookCall: Sendable {
  static let objectsMax = 100
  /// No more objects are added once a call reaches this size.
  static let bytesMax = 1 << 20
  private static let timeoutSeconds: Int64 = 30

  let objects: [JSONObject]
  let apiVersion: String
  let call: OutboundCall
  private let uid: String

  /// Throws 500 if the webhook cannot be reached. `objects` must not be empty.
  init(
    _ objects: [JSONObject], to apiVersion: String, by definition: ParsedResourceDefinition,
    in view: ClusterView, random: inout PRNG
  ) throws(APIStatus) {
    self.objects = objects
    self.apiVersion = apiVersion
    uid = ObjectNameGenerator.generateUID(&random)
    let webhook = definition.webhook ?? JSONObject()
    var call: OutboundCall
    do throws(WebhookCallError) {
      call = try OutboundCall(
        clientConfig: webhook["clientConfig"]?.object ?? JSONObject(),
        timeoutSeconds: Self.timeoutSeconds, in: view, random: &random)
    } catch {
      throw Self.conversionError(error.text, objects)
    }
    let supportedVersions = (webhook["conversionReviewVersions"]?.array ?? []).compactMap(\.string)
    let version = supportedVersions.first { ["v1", "v1beta1"].contains($0) } ?? "v1"
    let review: JSONValue = [
      "kind": "ConversionReview", "apiVersion": .string("apiextensions.k8s.io/\(version)"),
      "request": [
        "uid": .string(uid), "desiredAPIVersion": .string(apiVersion),
        "objects": .array(objects.map(JSONValue.object)),
      ],
      "response": ["uid": "", "convertedObjects": nil, "result": ["metadata": [:]]],
    ]
    call.body = Bytes(review.text())
    self.call = call
  }

  var shellRequest: ShellRequest { .call([call]) }

  /// Returns the converted objects in order. Throws 500 for an invalid response.
  func convertedObjects(in shellResponse: ShellResponse) throws(APIStatus) -> [JSONObject] {
    let response = try response(in: shellResponse)
    guard response["uid"]?.string == uid else {
      let other = GoStringFormatting.quoted(response["uid"]?.string ?? "")
      throw conversionError("expected response.uid=\(GoStringFormatting.quoted(uid)), got \(other)")
    }
    guard response["result"]?["status"] == "Success" else {
      let status = response["result"]?["status"]?.string ?? ""
      throw conversionError(
        response["result"]?["message"]?.string
          ?? "response.result.status was '\(status)', not 'Success'")
    }
    let converted = response["convertedObjects"]?.array ?? []
    guard converted.count == objects.count else {
      throw conversionError("returned \(converted.count) objects, expected \(objects.count)")
    }
    return try objects.indices.map { position throws(APIStatus) in
      try validated(converted[position].object ?? JSONObject(), against: objects[position])
    }
  }

  private func response(in shellResponse: ShellResponse) throws(APIStatus) -> JSONValue {
    guard case .called(let outcomes) = shellResponse, let outcome = outcomes.first else {
      throw conversionError("the API server could not call the webhook")
    }
    let body: Bytes
    do throws(WebhookCallError) { body = try call.body(of: outcome) } catch {
      throw conversionError(error.text)
    }
    let review: JSONValue
    do throws(JSONError) {
      review = try JSONValue(parsing: body)
    } catch {
      throw conversionError("json parse error: \(error.goMessage(in: body))")
    }
    guard let response = review["response"], !response.isNull else {
      throw conversionError("no response provided")
    }
    return response
  }

  /// A webhook may change no metadata but labels and annotations.
  private func validated(
    _ converted: JSONObject, against original: JSONObject
  ) throws(APIStatus) -> JSONObject {
    let returnedVersion = converted["apiVersion"]?.string ?? ""
    guard returnedVersion == apiVersion else {
      throw conversionError(
        "returned invalid object: expected \(apiVersion), received \(returnedVersion)")
    }
    let (meta, before) = (converted["metadata"], original["metadata"])
    let pairs =
      [("kind", converted["kind"], original["kind"])]
      + ["name", "namespace", "uid"].map { ($0, meta?[$0], before?[$0]) }
    for (name, new, old) in pairs where (new?.string ?? "") != (old?.string ?? "") {
      throw conversionError(
        "returned invalid object: must have the same \(name): "
          + "\(new?.string ?? "") != \(old?.string ?? "")")
    }
    var restored = before?.object ?? JSONObject()
    for name in ["labels", "annotations"] {
      restored[name] = meta?[name]?.object.flatMap { $0.isEmpty ? nil : .object($0) }
      guard restored[name] != before?[name] else { continue }
      let errors = ConvertedMetadataValidator.errors(in: name, of: restored)
      if let first = errors.first { throw conversionError("returned invalid metadata: \(first)") }
    }
    var result = converted
    result["metadata"] = .object(restored)
    return result
  }

  private func conversionError(_ reason: String) -> APIStatus {
    Self.conversionError(reason, objects)
  }

  private static func conversionError(_ reason: String, _ objects: [JSONObject]) -> APIStatus {
    let type = ["apiVersion", "kind"].map { objects.first?[$0]?.string ?? "" }
    return APIStatus(
      500, "", "conversion webhook for \(type[0]), Kind=\(type[1]) failed: \(reason)")
  }
}

extension ConversionWebhookCall {
  /// Creates a call that converts stored objects to the version `custom`.
  init(
    _ states: [ObjectAtRevision], to custom: CustomKindVersion, in view: ClusterView, seed: UInt64
  ) throws(APIStatus) {
    var random = PRNG(seed: seed)
    try self.init(
      states.map { custom.normalizedFromStorage($0.object?.json ?? JSONObject()) },
      to: custom.apiVersion, by: custom.definition, in: view, random: &random)
  }

  /// Returns the original objects, each with its converted value.
  func convertedObjectsAtRevision(_ originals: [ObjectAtRevision], in shellResponse: ShellResponse)
    throws(APIStatus) -> [ObjectAtRevision]
  {
    zip(originals, try convertedObjects(in: shellResponse)).map { state, object in
      ObjectAtRevision(state.key, object.bytes, revision: state.revision)
    }
  }
}
