import Base
import ControllerRuntimeCore
import HTTP
import JSON
import KubeClientCore
import ReconcilerKit
import Testing

@testable import MesosCore

/// A test fixture for `MarathonController` that stores its deployments. No pod ever runs.
struct MarathonFixture {
  var marathon = MarathonController(defaultImage: "busybox")
  var cache = ControllerCache()
  /// The clock is fixed, and versions must still be distinct.
  let now = WallTime(milliseconds: 1_800_000_000_000)

  init() {
    for collection in marathon.collections { cache.apply(.listed([]), to: collection) }
  }

  @discardableResult
  mutating func call(_ method: String, _ target: String, _ body: String = "") throws
    -> MarathonResponse
  {
    let (path, query) = target.splitOnce(at: "?")
    let request = MarathonRequest(
      DeploymentRequester(method: method, path: path),
      query: try #require(URLQuery(Array(query.utf8)[...])),
      authority: "localhost", body: Bytes(body))
    let response = marathon.handleRequest(request, from: cache, now: now)
    for write in response.writes { cache.apply(.changed(write.body), to: .history) }
    return response
  }

  /// Posts the app `/a` with a command and the given additional JSON members.
  @discardableResult
  mutating func post(_ members: String) throws -> MarathonResponse {
    try call("POST", "/v2/apps", #"{"id": "a", "cmd": "true", \#(members)}"#)
  }

  /// Reconciles and returns the IDs of the apps for which the controller has writes.
  mutating func writtenApps() -> [String] {
    marathon.reconcile(.everything, in: cache, now: now).plans.keys.filter { $0.hasPrefix("/") }
      .sorted()
  }
}

extension MarathonResponse {
  var rejectedPaths: [String] { json.at("details").elements.compactMap { $0["path"]?.string } }

  /// Returns the apps in each step of a dry run.
  var steps: [[String]] {
    json.at("steps").elements.map { $0.at("actions").elements.compactMap { $0["app"]?.string } }
  }
}
