public import Base
import HTTP
import JSON

/// A request from a node to an API server.
public struct APIServerRequest: Hashable, Sendable {
  public let method: Bytes
  public let path: String
  public let contentType: Bytes
  public let body: Bytes

  static func create(_ object: JSONValue, at path: String) -> APIServerRequest {
    APIServerRequest(
      method: "POST", path: path, contentType: "application/json", body: Bytes(object.text()))
  }

  static func mergePatch(_ change: JSONValue, into path: String) -> APIServerRequest {
    APIServerRequest(
      method: "PATCH", path: path, contentType: "application/merge-patch+json",
      body: Bytes(change.text()))
  }

  /// Returns the path of a namespaced resource. The names come from the store, so each is escaped
  /// to remain one segment.
  static func namespacedPath(in namespace: String, _ segments: String...) -> String {
    (["/api/v1/namespaces"] + ([namespace] + segments).map(PercentEncoding.encoded)).joined(
      separator: "/")
  }
}
