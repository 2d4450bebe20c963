import Base
import Testing

@testable import ImageStoreCore

let providerConfig = """
  apiVersion: kubelet.config.k8s.io/v1
  kind: CredentialProviderConfig
  providers:
  - name: ecr
    apiVersion: credentialprovider.kubelet.k8s.io/v1
    matchImages: ["*.dkr.ecr.*.amazonaws.com", "r.io:8080/team"]
    defaultCacheDuration: 10s
    env: [{name: A, value: b}]
  """

// kubernetes.io, "Configure a kubelet image credential provider".
@Suite struct `Credential providers` {
  private let provider: CredentialProvider

  init() throws {
    provider = try CredentialProvider.parseProviders(in: Bytes(providerConfig), file: "f")[0]
  }

  @Test func `matchImages compares labels, ports and path prefixes`() throws {
    let cases = [
      "1.dkr.ecr.eu.amazonaws.com/a": true, "dkr.ecr.eu.amazonaws.com/a": false,
      "r.io:8080/team/a:1": true, "r.io/team/a": false, "r.io:8080/other": false,
    ]
    for (name, matches) in cases { #expect(try provider.matches(ImageReference(name)) == matches) }
  }

  @Test func `a response is cached for its key type and its duration`() throws {
    let names = try ["r.io/a:2", "r.io/b", "s.io/a"].map(ImageReference.init)
    let cases = [
      (#""Image""#, 9, 1), (#""Registry""#, 9, 2), (#""Global""#, 9, 3), (#""Global""#, 10, 0),
      (#""Global","cacheDuration":"1m""#, 59, 3), (#""Global","cacheDuration":"0s""#, 0, 0),
    ]
    for (fields, seconds, expected) in cases {
      let output = """
        {"kind":"CredentialProviderResponse","apiVersion":"credentialprovider.kubelet.k8s.io/v1",
         "auth":{"*.io":{"username":"u","password":"p"}},"cacheKeyType":\(fields)}
        """
      let start = Instant(nanoseconds: 0)
      var cache = CredentialCache()
      cache.store(
        try provider.parseResponse(Bytes(output), for: ImageReference("r.io/a:1")), at: start)
      let hits = names.compactMap { cache.secrets(for: $0, at: start + .seconds(seconds)) }
      #expect(hits.flatMap(\.all).count == expected, "\(fields)")
    }
  }

  @Test func `an invalid configuration names the field`() {
    let cases = [
      ("name: ecr", "name: ../ecr", "providers[0].name must be"),
      ("10s", "-1s", "providers[0].defaultCacheDuration must be"),
      ("env:", "tokenAttributes:", "providers[0].tokenAttributes is not supported"),
      ("config.k8s.io/v1", "config.k8s.io/v2", "apiVersion must be"),
    ]
    for (old, new, start) in cases {
      let text = Bytes(providerConfig.replacing(bytes: old, with: new))
      #expect(
        errorMessage { try CredentialProvider.parseProviders(in: text, file: "f") }.hasPrefix(
          "f: " + start))
    }
  }
}
