import Base
import JSON
import Objects
import Schemas

/// Encodes custom objects for responses. The registry stores their fields sorted by name, as
/// Kubernetes returns them, so most can be copied unchanged.
extension ObjectAtRevision {
  private static let versionStart = Bytes("{\"apiVersion\":\"")
  private static let uidStart = Bytes("\"uid\":\"")
  private static let revisionStart = Bytes("\"resourceVersion\":\"")
  /// The length of the last metadata member, `"uid":"…"`, with a UUID of 36 characters.
  private static let uidBytes = 44

  /// Checks the first bytes to see whether the value has this version. Returns false for a value
  /// that another writer formatted differently.
  private func hasVersionPrefix(as custom: CustomKindVersion) -> Bool {
    guard value.hasPrefix(Self.versionStart) else { return false }
    let rest = value.array.dropFirst(Self.versionStart.count)
    return rest.starts(with: custom.apiVersion.utf8)
      && rest.dropFirst(custom.apiVersion.utf8.count).first == UInt8(ascii: "\"")
  }

  func needsWebhook(for custom: CustomKindVersion) -> Bool {
    custom.definition.webhook != nil && !hasVersionPrefix(as: custom)
      && custom.needsWebhook(from: object?.json["apiVersion"]?.string)
  }

  /// Returns the object as a reader of this version sees it, with its resourceVersion.
  func json(as custom: CustomKindVersion) -> JSONObject {
    var json = custom.servedForm(object?.json ?? JSONObject())
    if revision > 0 { json.metadata.resourceVersion = String(revision) }
    return json
  }

  /// Writes the complete object. List items also have `apiVersion` and `kind`.
  func write(as custom: CustomKindVersion, into buffer: inout ByteBuffer) {
    // An object that was written after its CRD already has the CRD's defaults, so its stored text
    // can be copied.
    guard revision > custom.definition.object.modRevision, custom.definition.webhook == nil,
      hasVersionPrefix(as: custom), let metadata = storedJSON?.metadata,
      metadata.count >= Self.uidBytes,
      value.dropFirst(metadata.upperBound - Self.uidBytes).hasPrefix(Self.uidStart)
    else { return JSONValue.object(json(as: custom)).sorted.write(into: &buffer) }
    let offset = metadata.upperBound - Self.uidBytes
    buffer.reserve(value.count + 48)
    buffer.write(value.prefix(offset))
    buffer.write(Self.revisionStart)
    buffer.write(String(revision))
    buffer.write("\",")
    buffer.write(value.dropFirst(offset))
  }
}
