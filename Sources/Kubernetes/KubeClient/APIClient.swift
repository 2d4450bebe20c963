public import Base
public import EventLoop
import HTTP
public import JSON
public import KubeClientCore
import Linux
public import Transport

/// A client of the Kubernetes API, for tasks on any thread.
///
/// Paths are the API's own, such as `/api/v1/namespaces/default/pods`, and may have a query.
/// Certificates that the kubeconfig names as files are read again when they are renewed.
public struct APIClient: Sendable {
  let route: APITransport
  public let loop: EventLoop
  /// Replaces the default User-Agent, except in watches.
  public var userAgent: String?
  /// If set, each request that may change an object or run a command fails with it, unsent.
  public var writeRefusal: APIFailure?
  /// Receives the method and path of each request, watch and log stream.
  public var requestLog: (@Sendable (String) -> Void)?

  /// Uses the current context of a kubeconfig file. Does not connect yet.
  public init(kubeconfig path: String, bodyBytesMax: Int = 16 << 20, loop: EventLoop)
    throws(APIFailure)
  {
    try self.init(KubeconfigContext(nil, paths: [path]), bodyBytesMax: bodyBytesMax, loop: loop)
  }

  public init(_ context: KubeconfigContext, bodyBytesMax: Int, loop: EventLoop) throws(APIFailure) {
    do { route = try APITransport(context, bodyBytesMax: bodyBytesMax, loop: loop) } catch {
      throw APIFailure(
        "cannot use kubeconfig credentials for \(context.server.authority): \(error)")
    }
    self.loop = loop
  }

  public var context: KubeconfigContext { route.context }

  /// Returns the response, whatever its status is.
  public func send(
    _ method: Bytes, _ path: String, contentType: String? = nil, body: Bytes = Bytes(),
    timeout: Duration = .seconds(30)
  ) async throws(APIFailure) -> HTTPResponse {
    if let writeRefusal, method != "GET", Self.isObjectWrite(path) { throw writeRefusal }
    requestLog?("\(method.text) \(path)")
    let fields = route.headerFields(contentType: contentType, userAgent: userAgent)
    let request = HTTPClient.Request(method, path, fields: fields, body: body)
    do throws(HTTPClientError) {
      return try await route.http.send(request, to: route.server, timeout: timeout)
    } catch {
      throw route.notRespondingError(error)
    }
  }

  public func get(_ path: String) async throws(APIFailure) -> JSONValue? {
    try await sendAllowingNotFound("GET", path)
  }

  /// Creates the object in the collection at `path`, and returns it as it was stored.
  @discardableResult
  public func create(_ object: JSONValue, in path: String) async throws(APIFailure) -> JSONValue {
    try await sendJSON("POST", path, sending: object, as: "application/json")
  }

  /// Applies the object with server-side apply. `manager` takes ownership of conflicting fields.
  @discardableResult
  public func apply(_ object: JSONValue, at path: String, manager: String)
    async throws(APIFailure) -> JSONValue
  {
    let target = "\(path)?force=true&fieldManager=\(manager)"
    return try await sendJSON("PATCH", target, sending: object, as: "application/apply-patch+yaml")
  }

  /// Changes the object by a JSON merge patch (RFC 7386).
  @discardableResult
  public func patch(_ path: String, merging patch: JSONValue) async throws(APIFailure) -> JSONValue
  {
    try await sendJSON("PATCH", path, sending: patch, as: "application/merge-patch+json")
  }

  /// Requests the object's deletion. Returns false if the object does not exist.
  @discardableResult
  public func delete(_ path: String) async throws(APIFailure) -> Bool {
    try await sendAllowingNotFound("DELETE", path) != nil
  }

  /// Performs the write, and returns the stored object, or nil for a deletion.
  @discardableResult
  public func perform(_ write: APIWrite) async throws(APIFailure) -> JSONValue? {
    let isDeletion = write.method == "DELETE"
    do {
      let object = try await sendJSON(
        Bytes(write.method), write.path, sending: write.body, as: write.contentType)
      return isDeletion ? .none : .some(object)
    } catch {
      guard isDeletion, error.status == 404 else { throw error }
      return .none
    }
  }

  public func fetch(_ query: APIQuery) async -> Result<Bytes, APIFailure> {
    do {
      let fetch = try await send("GET", query.path, timeout: query.timeout)
      let status = Int(fetch.status.rawValue)
      guard (200..<300).contains(status) else {
        return .failure(APIFailure(status: status, body: fetch.body))
      }
      return .success(fetch.body)
    } catch {
      return .failure(error)
    }
  }

  @discardableResult public func sendJSON(
    _ method: Bytes, _ path: String, sending body: JSONValue, as type: String
  ) async throws(APIFailure) -> JSONValue {
    let response = try await send(method, path, contentType: type, body: Bytes(body.text()))
    return try JSONValue(response: response.body, status: Int(response.status.rawValue))
  }

  private static func isObjectWrite(_ path: String) -> Bool {
    !["/page/", "/apis/authorization.k8s.io/"].contains { path.hasPrefix(bytes: $0) }
      && !path.contains("dryRun=All")
  }

  private func sendAllowingNotFound(_ method: Bytes, _ path: String) async throws(APIFailure)
    -> JSONValue?
  {
    let response = try await send(method, path)
    guard response.status.rawValue != 404 else { return .none }
    return try JSONValue(response: response.body, status: Int(response.status.rawValue))
  }
}
