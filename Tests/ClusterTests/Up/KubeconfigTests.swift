import Base
import JSON
import Linux
import Testing

@testable import Cluster
@testable import ClusterCore

@Suite struct `Merging a kubeconfig` {
  let cluster: TemporaryCluster
  var path: String { cluster.file(".kube/config") }

  init() throws { cluster = try TemporaryCluster() }

  func text(_ name: String = "keelson", port: Int = 6443, ca: String = "a", key: String = "k")
    -> String
  {
    """
    apiVersion: v1
    kind: Config
    current-context: \(name)
    clusters:
    - name: \(name)
      cluster: {server: "https://127.0.0.1:\(port)", certificate-authority-data: \(ca)}
    contexts:
    - name: \(name)
      context: {cluster: \(name), user: \(name)}
    users:
    - name: \(name)
      user: {client-key-data: \(key)}

    """
  }

  @discardableResult
  func merge(_ text: String) throws -> JSONValue {
    _ = try KubeconfigFile(path: path).merge(Kubeconfig(decoding: Bytes(text)))
    return try Kubeconfig(decoding: Files.read(path)).value
  }

  func names(_ list: String, in config: JSONValue) -> [String] {
    config[list]?.array?.compactMap { $0["name"]?.string } ?? []
  }

  @Test func `a new kubeconfig file is readable only by its owner`() throws {
    #expect(try merge(text())["current-context"] == "keelson")
    #expect(try permissions(of: path) == 0o600)
  }

  @Test func `merging a kubeconfig keeps other entries and fields, and makes it private`() throws {
    let original = text("work", port: 1, ca: "w") + "extensions: [{name: a, extension: {b: '1'}}]\n"
    try write(original, to: path)
    try Files.setMode(path, 0o640)
    let (before, after) = (try Kubeconfig(decoding: Bytes(original)).value, try merge(text()))
    for list in ["clusters", "contexts", "users"] {
      #expect(names(list, in: after) == ["work", "keelson"] && after[list]?[0] == before[list]?[0])
    }
    #expect(after["extensions"] == [["name": "a", "extension": ["b": "1"]]])
    #expect(try after["current-context"] == "keelson" && permissions(of: path) == 0o600)
  }

  @Test func `each additional cluster gets a numbered name and keeps its own credentials`() throws {
    for number in [1, 2, 3, 2] {
      try merge(text(port: number, ca: "c\(number)", key: "k\(number)"))
    }
    let config = try Kubeconfig(decoding: Files.read(path)).value
    #expect(names("users", in: config) == ["keelson", "keelson2", "keelson3"])
    #expect(config["users"]?.array?.map { $0["user"]?["client-key-data"] } == ["k1", "k2", "k3"])
    #expect(config["contexts"]?[2]?["context"] == ["cluster": "keelson3", "user": "keelson3"])
    #expect(config["current-context"] == "keelson2")
  }

  @Test(arguments: [(6443, "b"), (7443, "a")])
  func `a cluster with the same address or CA replaces its entry`(port: Int, ca: String) throws {
    try merge(text())
    let renewed = text(port: port, ca: ca, key: "new")
    let (merged, expected) = (try merge(renewed), try Kubeconfig(decoding: Bytes(renewed)).value)
    #expect(merged["clusters"] == expected["clusters"] && merged["users"] == expected["users"])
  }

  @Test func `the namespace that the user chose for the context is kept`() throws {
    try write(text().replacing("user: keelson}", with: "user: keelson, namespace: shop}"), to: path)
    #expect(try merge(text(key: "new"))["contexts"]?[0]?["context"]?["namespace"] == "shop")
  }

  @Test(arguments: ["", "# comment\n", "clusters: null\ncontexts: null\nusers: null\n"])
  func `an empty kubeconfig, or one with null lists, is accepted`(contents: String) throws {
    try write(contents, to: path)
    #expect(names("clusters", in: try merge(text())) == ["keelson"])
  }

  @Test(arguments: ["a: [", "- a\n", "text\n", "kind: Pod\n", "users: {}\n", "a: 1\n---\nb: 2\n"])
  func `an invalid kubeconfig file is left unchanged`(contents: String) throws {
    try write(contents, to: path)
    expectError(containing: "cannot merge into \(path)") {
      try KubeconfigFile(path: path).requireReadable()
    }
    expectError(containing: "cannot merge into \(path)") { try merge(text()) }
    #expect(try Files.read(path).text == contents)
  }

  @Test(arguments: [1, 2])
  func `the target of a chain of symbolic links is changed, and the links are kept`(count: Int)
    throws
  {
    let names = ["config", "link"].prefix(count) + ["target"]
    let target = cluster.file(".kube/target")
    try write(text("work", port: 1, ca: "w"), to: target)
    for (link, next) in zip(names, names.dropFirst()) {
      try Files.makeSymbolicLink(cluster.file(".kube/\(link)"), to: next)
    }
    try merge(text())
    let config = try Kubeconfig(decoding: Files.read(target)).value
    #expect(self.names("users", in: config) == ["work", "keelson"])
    for (link, next) in zip(names, names.dropFirst()) {
      #expect(try Files.linkTarget(cluster.file(".kube/\(link)")) == next)
    }
  }
}
