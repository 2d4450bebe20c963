import AddOnBundles
import Base
import JSON
import KubeClientCore
import Testing

@testable import ClusterCore

@Suite struct `The steps that manage add-ons, pods and other machines` {
  /// Returns a cluster whose API server stores the objects by path, and deletes them at once.
  private func cluster(with initial: [String: JSONValue] = [:]) throws -> TestCluster {
    let cluster = try TestCluster()
    var objects = initial
    cluster.script = { effect, host in
      guard case .workloads(let effect) = effect else { return false }
      switch effect {
      case .get(let path), .list(let path): host.response = objects[path] ?? .null
      case .apply(let object, let path, _):
        objects[path] = object.merging([
          "status": ["conditions": [["type": "Established", "status": "True"]]]
        ])
      case .patch(let path, let patch): objects[path] = objects[path]?.merging(patch)
      case .delete(let path): objects[path] = .none
      case .create(_, let path) where path.hasSuffix("/eviction"):
        throw APIFailure("the budget forbids it", status: 429)
      case .readInstallation(let files):
        host.workloads.installation = AddOnInstallation(of: files.addOn, port: 1, password: "p")
      case .install(let files, let installation, _):
        cluster[file: files.installationFile] = installation.encoded
      case .findRemainingObject: host.response = .null
      case .probe: host.readiness = .ready
      default: break
      }
      return true
    }
    return cluster
  }

  @Test func `an add-on is enabled, listed as healthy, and completely removed`() throws {
    let (cluster, addOns) = (try cluster(), [try AddOn.named("gateway")])
    try cluster.run(AddOnInstaller.with(addOns, within: .seconds(30)) { try $0.enable() })
    #expect(cluster.output.contains("is enabled and healthy"))
    let listing = try cluster.run(AddOnInstaller.with(addOns) { $0.addToListing }).workloads.listing
    #expect(listing.overview[1].contains("healthy"))
    try cluster.run(AddOnInstaller.with(addOns) { $0.disable(purges: false) })
    #expect(cluster.output == "gateway: is disabled and completely removed")
  }

  @Test func `a drain that times out names the pod, and uncordons the node`() throws {
    let pod: JSONValue = [
      "metadata": [
        "namespace": "a", "name": "web", "ownerReferences": [["controller": true, "kind": "Job"]],
      ]
    ]
    let cluster = try cluster(with: [
      "/api/v1/nodes/h0": [:], "/api/v1/pods?fieldSelector=spec.nodeName%3Dh0": [pod],
    ])
    let failure = cluster.failure(of: NodeDrain("h0").drainForReboot(within: .seconds(1)))
    #expect(failure.hasPrefix("timed out draining h0: cannot evict pod a/web: the budget"))
    #expect(cluster.names.count { $0 == "workloads.patch" } == 2)
  }

  @Test func `a changed cluster section of an inventory is an error`() throws {
    let inventory = try FleetInventory(
      Bytes("{cluster: {tls-san: a.test}, hosts: [{name: c1, address: 10.0.0.1, roles: all}]}"))
    var report = FleetHostReport(host: inventory.entries[0].host, cluster: "ours")
    report.host.isServing = true
    let cluster = TestCluster(emptyHosts: 1)
    cluster.script = { effect, host in
      guard case .workloads(.ssh(_, _, let command, _, _)) = effect else { return false }
      host.contents = Bytes(
        command.contains("__compare")
          ? "keelson-differs tls-san"
          : "hi\nkeelson-program p\nkeelson-report \(report.json.text())")
      return true
    }
    let fleet = FleetReconciler(inventory, ssh: [], program: Bytes(), unit: Bytes(), files: [:]) {
      _ in "p"
    }
    try cluster.run(fleet.steps(isDryRun: false))
    #expect(cluster.output.contains("differs from the running cluster in tls-san"))
    #expect(cluster.output.hasSuffix("0 changes; failed: c1\n"))
  }
}
