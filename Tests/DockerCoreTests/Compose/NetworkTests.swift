import JSON
import KubeClientCore
import Testing

@testable import DockerCore

@Suite struct `The networks of a compose project` {
  private static let label = "shared-network.compose.keelson.dev/"

  private func translate(_ key: String, _ definition: String) throws -> ProjectTranslation {
    let text = "services: {web: {image: a, networks: [\(key)]}}\nnetworks: {\(key): \(definition)}"
    return ProjectTranslation(try ProjectFixture(text).project())
  }

  /// Returns the project's namespace after `up`.
  private func namespace(of translation: ProjectTranslation, from old: JSONValue = .null)
    -> JSONValue
  {
    let patch = NetworkMembership(translation, namespace: old).namespacePatch(
      isSwarm: false)
    return (old.isNull ? translation.namespaceObject : old).merging(patch ?? [:])
  }

  @Test(arguments: [
    ("back", "{}", 1), ("proxy", "{external: true}", 1), ("default", "{name: proxy}", 1),
    ("web", "{name: my_blog_web, external: true}", 1), ("edge", "{name: proxy}", 2),
  ])
  func `only an unusual key needs a second pod label`(key: String, definition: String, count: Int)
    throws
  {
    let translation = try translate(key, definition)
    #expect(translation.networkLabels(of: translation.project.services[0]).count == count)
  }

  @Test func `a policy selects pods of other namespaces only by a membership label`() throws {
    let translation = try translate("edge", "{name: a_b, external: true}")
    let policy = translation.networkPolicy(of: translation.project.services[0])
    let selectors = policy.at("spec", "ingress").elements.flatMap { $0.at("from").elements }
      .compactMap { $0["namespaceSelector"]?.text() }
    #expect(!selectors.isEmpty && selectors.allSatisfy { $0.contains(Self.label + "a_b") })
  }

  @Test func `a namespace leaves a network whose key refers to another one`() throws {
    let before = namespace(of: try translate("edge", "{name: old}"))
    let changed = try translate("edge", "{name: new}")
    let after = namespace(of: changed, from: before)
    #expect(after.label(Self.label + "old") == nil && after.label(Self.label + "new") == "edge")
    let patch = NetworkMembership(changed, namespace: after).namespacePatch(isSwarm: false)
    #expect(patch == .none)
  }

  @Test func `a missing external network is an error`() throws {
    let membership = NetworkMembership(try translate("proxy", "{external: true}"), namespace: .null)
    #expect(membership.findings(among: [], isSwarm: false).map(\.isError) == [true])
  }

  @Test func `an unused network has its labels and exists until it is released`() throws {
    let text = "services: {web: {image: a}}\nnetworks: {spare: {labels: [team=a]}}"
    var translation = ProjectTranslation(try ProjectFixture(text).project())
    try translation.addUnusedNetworks()
    let created = namespace(of: translation)
    let network = try #require(DockerNetwork.all(namespaces: [created], services: []).first)
    let expected = [
      "team": "a", "com.docker.compose.network": "spare", "com.docker.compose.project": "shop",
    ]
    #expect(network.name == "shop_spare" && network.labels == expected)
    let released = created.merging(try network.removalWrite().body)
    #expect(DockerNetwork.all(namespaces: [released], services: []).isEmpty)
  }

  @Test func `a network that one project declares as internal is internal for all`() throws {
    let owner = try translate("back", "{internal: true}")
    let networks = DockerNetwork.all(
      namespaces: [namespace(of: owner)],
      services: owner.supportingObjects.filter { $0["kind"] == "Service" })
    #expect(networks.map(\.name) == ["shop_back"] && networks.first?.members == ["shop/web"])
    var guest = try translate("shop_back", "{external: true}")
    guest.applySettings(of: networks)
    let policy = guest.networkPolicy(of: guest.project.services[0])
    #expect(policy.at("spec", "policyTypes") == ["Ingress", "Egress"])
  }
}
