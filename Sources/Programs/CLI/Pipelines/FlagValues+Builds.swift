import AddOnBundles
import Base
import Cluster
import ClusterCore
import CommandKit
import Delivery
import DeliveryCore
import EventLoop
import KubeClient
import KubeClientCore
import Linux

extension FlagValues {
  func chosenNamespace(of client: APIClient) -> String {
    nonEmptyText("namespace") ?? client.context.namespace
  }

  func parseAssignments(_ flag: String) throws(InvalidFlagError) -> [String: String] {
    var values: [String: String] = [:]
    for text in repeatedValues(flag) {
      let name = text.prefix { $0 != "=" }
      guard !name.isEmpty, name != text else {
        throw InvalidFlagError("--\(flag): expected NAME=VALUE, not \"\(text)\"")
      }
      values[String(name)] = String(text.dropFirst(name.count + 1))
    }
    return values
  }

  /// Enables the add-ons that builds need, if they are missing and the flags select the
  /// administrator of this host's cluster. For other users, throws an error that describes what is
  /// missing.
  func enableBuilds(for client: APIClient, loop: EventLoop) async throws {
    do {
      guard try await client.fetchBuildToolsImage().program != nil else {
        throw BuildFailure(BuildToolsImage.outdated)
      }
    } catch let missing as BuildFailure {
      let cluster = try SelectedCluster(self)
      try cluster.requireWritable()
      guard let directory = cluster.directory else { throw missing }
      try await directory.enable(.pipelines, within: .seconds(120), loop: loop)
    }
  }
}
