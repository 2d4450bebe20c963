import Base
import HTTP
import Testing

@testable import ImageStoreCore

@Suite struct `The cluster registry` {
  @Test func `the cluster registry uses no mirror, and only it gets the node's certificate`() throws
  {
    var settings = try RegistrySettings("mirrors: {'*': {endpoint: [mirror.example]}}", file: "f")
    settings.trustClusterRegistry(
      at: "10.96.0.11", trustedFile: "ca", certificateFile: "crt", keyFile: "key")
    let own = settings.endpoints(of: ClusterRegistry.name)
    #expect(own.map(\.url.authority) == ["10.96.0.11:5001"])
    #expect(!settings.tlsOptions(for: own[0].url, from: own[0]).includesSystemRoots)
    #expect(settings.tlsOptions(for: own[0].url, from: own[0]).trustedFile == "ca")
    for other in settings.endpoints(of: "other.example") {
      #expect(settings.tlsOptions(for: other.url, from: other) == RegistrySettings.TLSOptions())
      #expect(settings.tlsOptions(for: other.url, from: own[0]) == RegistrySettings.TLSOptions())
    }
  }

  @Test(arguments: ["app:1", "team/app:1"])
  func `a short image name keeps its path in the cluster registry`(name: String) throws {
    let full = try ClusterRegistry.qualifiedName(for: ImageReference(name))
    #expect(full.description == "registry.keelson-registry.svc/" + name)
    #expect(try ClusterRegistry.qualifiedName(for: full) == full)
  }

  @Test func `a push that names another registry is rejected`() {
    #expect(throws: ImageError.self) {
      try ClusterRegistry.qualifiedName(for: ImageReference("other.example/app:1"))
    }
  }
}
