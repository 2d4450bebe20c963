import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import ClusterCore

@Suite struct `A host's inventory` {
  @Test func `its summary omits the volumes, which the store already lists`() {
    let others: [HostInventory.Item] = [.init(.caKeys, "pki"), .image("app"), .init(.backup, "b")]
    let volumes = (0..<100).map { HostInventory.Item(.volume, "pvc-\($0)", detail: "h1") }
    #expect(Set(HostInventory(volumes + others).summary.items) == Set(others))
  }

  @Test func `the report of a host with many images fits into a request of 16 KiB`() {
    let images = (0..<1000).map {
      HostInventory.Item.image(
        "registry.example.com/team/application-\($0):2027-01-09",
        digest: "sha256:" + String(repeating: "f", count: 64))
    }
    var report = HostAgentReport(version: "1.4.0")
    report.inventory = HostInventory([.init(.addOn, "registry")] + images).summary
    #expect(report.json.text().utf8.count < 16 << 10)
    #expect(report.inventory.contains(.init(.addOn, "registry")))
  }

  @Test func `names from another host cannot control the terminal`() throws {
    let sent = HostInventory([.image("a\u{1B}[2J\nb", digest: "\u{7}d")])
    let item = try #require(HostInventory.decode(sent.json)?.items.first)
    #expect((item.name + item.detail).utf8.allSatisfy { (32..<127).contains($0) })
    #expect(item.name.hasPrefix("a"))
  }
}

@Suite struct `The node of a PersistentVolume` {
  private func volume(_ fields: JSONValue) throws -> LocalVolume {
    LocalVolume(try InventoryObject(.persistentVolume, "PersistentVolume", "v", fields).stored)
  }

  @Test(arguments: [
    ("matchExpressions", "kubernetes.io/hostname", "In", ["h1"], true),
    ("matchFields", "metadata.name", "In", ["h1"], true),
    ("matchExpressions", "kubernetes.io/hostname", "In", ["h1", "h2"], false),
    ("matchExpressions", "kubernetes.io/hostname", "NotIn", ["h1"], false),
    ("matchExpressions", "topology.kubernetes.io/zone", "In", ["h1"], false),
  ])
  func `is known only if the affinity allows a single node`(
    field: String, key: String, relation: String, values: [String], isPinned: Bool
  ) throws {
    var term = JSONObject()
    term[field] = [
      ["key": .string(key), "operator": .string(relation), "values": .strings(values)]
    ]
    let affinity: JSONValue = ["required": ["nodeSelectorTerms": [.object(term)]]]
    #expect(try volume(["spec": ["nodeAffinity": affinity]]).node == (isPinned ? "h1" : nil))
  }

  @Test func `is unknown for a link to another volume, which has no data of its own`() throws {
    let annotations: JSONValue = ["keelson.dev/node": "h1", "keelson.dev/link-to": "pvc-1"]
    #expect(try volume(["metadata": ["annotations": annotations]]).node == nil)
  }

  @Test func `has only the bound claims that outlive their pods`() throws {
    let objects: [InventoryObject] = [
      .volume("a", on: "h1", claim: "shop/db"), .claim("shop/db", controller: "StatefulSet"),
      .volume("b", on: "h1", claim: "shop/scratch"), .claim("shop/scratch", controller: "Pod"),
      .volume("c", on: "h1", claim: "blog/scratch"), .claim("blog/scratch"),
      .volume("d", on: "h1", claim: "shop/old", phase: "Released"),
      .volume("e", on: "h2", claim: "shop/other"),
    ]
    let view = ClusterView(try objects.map { try $0.stored })
    #expect(view.claims(onNode: "h1").sorted() == ["blog/scratch", "shop/db"])
  }
}

@Suite struct `The data that only one host has` {
  private func data(
    _ items: [HostInventory.Item], claims: [String] = [], others: [[HostInventory.Item]] = []
  ) -> UniqueData {
    UniqueData(
      claims: claims, inventory: HostInventory(items), others: others.map { HostInventory($0) })
  }

  @Test(arguments: 0..<20 as Range<UInt64>)
  func `includes exactly the images that the cluster would lose`(seed: UInt64) {
    var random = PRNG(seed: seed)
    let hosts = (0..<3).map { _ in
      ["a", "b", "c", "d"].compactMap { name -> HostInventory.Item? in
        let version = random.randomBelow(3)
        return version == 0 ? nil : .image(name, digest: "sha256:\(version)")
      }
    }
    let lost = Set(hosts.joined()).subtracting(hosts.dropFirst().joined())
    #expect(Set(data(hosts[0], others: Array(hosts.dropFirst())).items) == lost)
  }

  @Test func `includes backups only if no other host has any`() {
    let own: [HostInventory.Item] = [.init(.backup, "h1-monday")]
    #expect(data(own, others: [[], [.init(.backup, "h2-sunday")]]).items == [])
    #expect(data(own, others: [[.image("h1-monday")]]).items == own)
    #expect(data(own).removalWarning(for: "h1")?.contains("only backups") == true)
  }

  @Test func `is not in use if it consists of backups and volumes without a claim`() {
    let unused = data([.init(.backup, "b"), .init(.volume, "pvc-1", detail: "h1")])
    #expect(unused.linesForDataInUse == [])
    #expect(data([.init(.volume, "pvc-1", detail: "h1")]).removalWarning(for: "h1") == nil)
  }

  @Test(arguments: [false, true], [false, true])
  func `has advice for each kind of data, and no other`(hasClaim: Bool, hasAddOn: Bool) throws {
    let lost = data(
      [.image("app:1")] + (hasAddOn ? [.init(.addOn, "registry")] : []),
      claims: hasClaim ? ["shop/db"] : [])
    let warning = try #require(lost.removalWarning(for: "h1"))
    #expect(warning.contains("h1") && warning.contains("app:1"))
    #expect(["shop/db", "keelson restore"].allSatisfy { warning.contains($0) == hasClaim })
    #expect(["registry", "keelson addon enable"].allSatisfy { warning.contains($0) == hasAddOn })
  }

  @Test func `is abbreviated with the number of omitted names`() {
    let lines = data([], claims: (0..<9).reversed().map { "a/c\($0)" }).linesForDataInUse
    #expect(lines.count == 1 && lines[0].hasSuffix("a/c3, a/c4 and 4 more"))
  }
}
