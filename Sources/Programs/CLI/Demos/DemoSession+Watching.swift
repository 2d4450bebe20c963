import Base
import HTTP
import JSON
import KubeClient
import KubeClientCore
import NodeAgentCore
import Objects
import Transport

/// Methods that watch objects until a condition holds. `expectation` describes that condition for
/// the timeout message.
extension DemoSession {
  private static let timeoutSeconds = 45

  /// Returns the pods of an app once they meet the condition. `action` runs after the watch is
  /// established, so the condition sees every resulting state.
  @discardableResult
  func watchPods(
    of app: String, for expectation: String, after action: () async throws -> Void = {},
    until condition: ([DemoPod]) -> Bool
  ) async throws -> [DemoPod] {
    let target = "\(path(of: .pod))?labelSelector=app%3D\(app)"
    let pods = try await watch(target, for: expectation, after: action) {
      condition($0.map(DemoPod.init))
    }
    return pods.map(DemoPod.init)
  }

  @discardableResult func awaitReady(_ count: Int, of app: String) async throws -> [DemoPod] {
    let pods = try await watchPods(of: app, for: "\(count) ready pods of \(app)") {
      $0.count == count && $0.allSatisfy(\.isReady)
    }
    printObservation("\(count) of \(count) ready: \(pods.placement)")
    return pods
  }

  /// Returns an object once it exists and meets the condition.
  @discardableResult
  func watch(
    _ kind: Kind, _ name: String, for expectation: String, until condition: (JSONValue) -> Bool
  ) async throws -> JSONValue {
    let path = watchPath(kind, name)
    return try await watch(path, for: expectation, until: { $0.contains(where: condition) })[0]
  }

  func awaitDeletion(_ kind: Kind, _ name: String) async throws {
    try await watch(
      watchPath(kind, name), for: "the deletion of \(kind.name) \(name)", until: \.isEmpty)
  }

  /// Waits for a pod to terminate, and returns the lines of its log. Throws if the pod failed.
  func awaitOutput(of name: String) async throws -> [String] {
    let pod = try await watch(.pod, name, for: "pod \(name) to complete") { DemoPod($0).isTerminal }
    let response = try await client.send("GET", "\(path(of: .pod))/\(name)/log")
    guard response.status == .ok else {
      throw APIFailure(status: Int(response.status.rawValue), body: response.body)
    }
    guard DemoPod(pod).hasSucceeded else {
      throw DemoFailure("\(DemoPod(pod).statusLine). Pod log:\n\(response.body.text)")
    }
    return response.body.text.split(byte: "\n").map(String.init)
  }

  /// Waits for a pod to terminate, and prints its output. Throws if that is not the expected line.
  func expectOutput(_ expected: String, of name: String) async throws {
    let text = try await awaitOutput(of: name).joined(separator: " ")
    try checkObservation(
      "\(name) wrote \"\(text)\"", expecting: "\"\(expected)\"", text == expected)
  }

  private func watchPath(_ kind: Kind, _ name: String) -> String {
    "\(path(of: kind))?fieldSelector=metadata.name%3D\(name)"
  }

  @discardableResult
  private func watch(
    _ target: String, for expectation: String, after action: () async throws -> Void = {},
    until condition: ([JSONValue]) -> Bool
  ) async throws -> [JSONValue] {
    var cache = CollectionCache()
    var hasActed = false
    for await change in client.watchCollection(target, for: .seconds(Self.timeoutSeconds)) {
      if case .interrupted = change { continue }
      cache.apply(change)
      if !exchange(&hasActed, with: true) { try await action() }
      if condition(cache.objects) { return cache.objects }
    }
    try Task.checkCancellation()
    let message = "timed out after \(Self.timeoutSeconds) s waiting for \(expectation)"
    throw DemoFailure(([message] + (try await diagnostics())).joined(separator: "\n  "))
  }

  /// Returns a line for each unhealthy pod, and for the last warnings in the namespace.
  private func diagnostics() async throws -> [String] {
    let pods = try await client.list(path(of: .pod)).map(DemoPod.init)
    let warnings = try await client.list(path(of: .event)).filter { $0["type"] == "Warning" }
    return pods.filter { !$0.isReady && !$0.hasSucceeded }.map(\.statusLine)
      + warnings.suffix(3).compactMap { $0["message"]?.string }
  }
}
