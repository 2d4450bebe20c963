import Base
import HTTP
import Testing

@testable import ImageStoreCore

func digest(_ byte: UInt8) -> ContentDigest {
  ContentDigest(sha256: Bytes([UInt8](repeating: byte, count: 32)))
}

/// Returns the message of the error that `body` throws, or an empty string if it succeeds.
func errorMessage<Value>(_ body: () throws -> Value) -> String {
  if case .failure(let error) = Result(catching: body) { "\(error)" } else { "" }
}

@Suite struct `Image names and manifests` {
  @Test func `short names are expanded as in Docker`() throws {
    let cases = [
      "nginx": "docker.io/library/nginx:latest", "a/b:1.2_X-y": "docker.io/a/b:1.2_X-y",
      "index.docker.io/redis:7": "docker.io/library/redis:7",
      "localhost/a": "localhost/a:latest", "localhost:5000": "docker.io/library/localhost:5000",
      "host:5000/a__b/c--d": "host:5000/a__b/c--d:latest", "[::1]:50/a": "[::1]:50/a:latest",
      "Quay.io/a:1@\(digest(0xAB))": "quay.io/a@\(digest(0xAB))",
    ]
    for (short, full) in cases { #expect(try ImageReference(short).description == full) }
  }

  @Test func `invalid image names are rejected`() {
    let cases = [
      "", "Nginx", "a:", "a:-b", "a b", "a//b", "a/../b", "/a", "a..b", "a___b", "é", "a@sha256:12",
      "a@sha256:" + digest(0xAB).hex.uppercased(), "a@sha512:" + digest(1).hex, "http://a.b/c",
      "a.b:99999/c", "a.b?x/c", "../a", "a:" + String(repeating: "t", count: 129),
    ]
    for text in cases {
      #expect(errorMessage { try ImageReference(text) }.hasPrefix("invalid reference"), "\(text)")
    }
  }

  static let index = """
    {"schemaVersion":2,"manifests":[
    {"digest":"\(digest(1))","size":1,"platform":{"os":"windows","architecture":"amd64"}},
    {"digest":"\(digest(2))","size":2,"platform":{"os":"linux","architecture":"amd64","variant":"v3"}},
    {"digest":"\(digest(3))","size":3,"platform":{"os":"linux","architecture":"amd64"}},
    {"digest":"\(digest(4))","size":4,"platform":{"os":"unknown","architecture":"unknown"}}]}
    """

  @Test func `an index selects the baseline CPU variant, or the error lists its platforms`() throws
  {
    let reading = try ImageManifest.parse(Bytes(Self.index), for: Platform(architecture: "amd64"))
    #expect(reading == .index(chosen: BlobDescriptor(digest: digest(3), sizeBytes: 3)))
    let text = errorMessage {
      try ImageManifest.parse(Bytes(Self.index), for: Platform(architecture: "arm64"))
    }
    #expect(text.hasSuffix("is for windows/amd64, linux/amd64/v3, linux/amd64"))
  }

  @Test func `an index falls back to the 32-bit architecture`() throws {
    func choice(for host: String, among platforms: String...) throws
      -> ImageManifest.ManifestOrIndex
    {
      let entries = platforms.enumerated().map { index, platform in
        let (name, variant) = platform.splitOnce(at: "/")
        return """
          {"digest":"\(digest(1))","size":\(index),
          "platform":{"architecture":"\(name)","variant":"\(variant ?? "")"}}
          """
      }
      let index = #"{"schemaVersion":2,"manifests":[\#(entries.joined(separator: ","))]}"#
      return try ImageManifest.parse(Bytes(index), for: Platform(architecture: host))
    }
    let second = ImageManifest.ManifestOrIndex.index(
      chosen: BlobDescriptor(digest: digest(1), sizeBytes: 1))
    #expect(try choice(for: "amd64", among: "arm64", "386") == second)
    #expect(try choice(for: "amd64", among: "386", "amd64/v2") == second)
    #expect(try choice(for: "arm64", among: "arm/v6", "arm/v7", "386") == second)
    #expect(try choice(for: "arm64", among: "arm/v7", "arm64/v8") == second)
  }

  @Test func `damaged ELF headers do not trap`() {
    var sample = [UInt8](repeating: 0, count: 120) + Array("/lib/ld.so\0".utf8)
    sample.replaceSubrange(0..<6, with: Array("\u{7F}ELF".utf8) + [2, 1])
    for (offset, value) in [(32, 64), (54, 56), (56, 1), (64, 3), (72, 120), (96, 11)] {
      sample[offset] = UInt8(value)
    }
    func interpreter(of file: [UInt8]) -> String? {
      ELFProgram.interpreterPath { count, offset in Bytes(file).dropFirst(Int(offset)).prefix(count)
      }
    }
    #expect(interpreter(of: sample) == "/lib/ld.so")
    var random = PRNG(seed: 1)
    for _ in 0..<1000 {
      var file = sample
      for _ in 0...random.randomBelow(8) {
        file[4 + random.randomBelow(116)] = [0, 1, 0xFF][random.randomBelow(3)]
      }
      #expect((interpreter(of: file)?.utf8.count ?? 0) <= file.count)
    }
  }

  @Test func `an index may contain entries that are not images for this host`() throws {
    let own = Platform.host.architecture
    let fields = [
      #""mediaType":"application/xml""#, #""artifactType":"application/spdx+json""#,
      #""platform":{"architecture":"s390x"}"#,
      #""platform":{"architecture":"\#(own)","variant":"v4"}"#,
      #""platform":{"architecture":"\#(own)","variant":"v2"}"#,
    ]
    let entries = fields.indices.map {
      #"{"digest":"\#(digest(UInt8($0)))","size":1,\#(fields[$0])}"#
    }
    let index = Bytes(#"{"schemaVersion":2,"manifests":[\#(entries.joined(separator: ","))]}"#)
    let blobs = [3, 4].map { BlobDescriptor(digest: digest($0), sizeBytes: 1) }
    #expect(try ImageManifest.parse(index, for: .host) == .index(chosen: blobs[1]))
    #expect(try ArchiveIndex.parseEntries(oci: index).map(\.content) == blobs.map { .manifest($0) })
  }

  @Test func `one WWW-Authenticate field may contain several challenges`() {  // RFC 9110 §11.6.1
    let all = AuthenticationChallenge.parseAll(
      in: #"Negotiate, Basic realm="a, b", Bearer realm="c",service = d"#)
    #expect(all.map(\.scheme) == ["negotiate", "basic", "bearer"])
    #expect(all.map(\.parameters) == [[:], ["realm": "a, b"], ["realm": "c", "service": "d"]])
  }

  @Test func `manifests that cannot be run are rejected with the reason`() {
    let cases = [
      #"{"schemaVersion":1}"#: "only manifest schema version 2", "<html>": "invalid JSON",
      #"{"schemaVersion":2,"layers":[]}"#: "0 layers",
      #"{"schemaVersion":2,"config":{"mediaType":"application/vnd.cncf.helm.config.v1+json"}}"#:
        "it describes an artifact of type application/vnd.cncf.helm",
      #"{"schemaVersion":2,"layers":[],"manifests":[]}"#:
        "both an image index and an image manifest",
      #"{"schemaVersion":2,"manifests":[{"digest":"sha256:../x","size":1}]}"#: "digest",
      #"{"schemaVersion":2,"manifests":[{"digest":"\#(digest(1))","size":-1}]}"#: "size",
    ]
    for (text, reason) in cases {
      #expect(errorMessage { try ImageManifest.parse(Bytes(text), for: .host) }.contains(reason))
    }
  }

  @Test func `a root file system whose type is not layers is rejected`() throws {
    let blob = BlobDescriptor(digest: digest(1), sizeBytes: 1)
    func diffIDs(type: String) throws -> [ContentDigest] {
      try ImageConfiguration(Bytes(#"{"rootfs":{"type":"\#(type)","diff_ids":["\#(digest(2))"]}}"#))
        .diffIDs(of: ImageManifest(configuration: blob, layers: [blob]), on: .host)
    }
    #expect(try diffIDs(type: "layers") == [digest(2)])
    #expect(
      errorMessage { try diffIDs(type: "layers+base") }.contains("rootfs.type is layers+base"))
  }

  @Test func `no image format parser traps on corrupt input`() throws {
    let readers: [(String, (Bytes) throws -> Void)] = [
      (Self.index, { _ = try ImageManifest.parse($0, for: .host) }),
      (Self.index, { _ = try ArchiveIndex.parseEntries(oci: $0) }),
      (
        #"Bearer realm="https://a/b",scope="c\"d", e=f"#,
        { _ = AuthenticationChallenge.parseAll(in: $0.name) }
      ),
      (
        secretFile(["https://a*b*.io:1/v2/c"]),
        { _ = PullSecrets([$0]).credentials(for: ["ab.io:1/c"]) }
      ),
      (
        "mirrors: {'*': {endpoint: [a], rewrite: {'^(.*)/(a)': 'b/$2/${1}'}}}",
        { _ = try Self.firstFetch("a", $0.name) }
      ),
      ("http://u:p%40@h:1/", { _ = try proxy(for: "http://a", ["HTTP_PROXY": $0.name]) }),
      (
        "*.a:1,[::1]:2,10.0.0.0/8",
        { _ = try proxy(for: "http://10.1.1.1", ["HTTP_PROXY": "p", "NO_PROXY": $0.name]) }
      ),
      (providerConfig, { _ = try CredentialProvider.parseProviders(in: $0, file: "f") }),
      (
        "Sun, 06 Nov 1994 08:49:37 GMT",
        { _ = RetryPolicy.retryAfter(["retry-after": $0], now: WallTime(milliseconds: 0)) }
      ),
      ("[::1]:50/a.b/c:d", { _ = try Self.firstFetch($0.name, "") }),
      (
        "mirrors: {'*': {endpoint: ['a:1/b']}}\nstall-timeout: 1s",
        { _ = try Self.firstFetch("a", $0.name) }
      ),
    ]
    var random = PRNG(seed: 1)
    for (sample, read) in readers {
      let complete = Array(sample.utf8)
      try read(Bytes(complete))
      for _ in 0..<1000 {
        var bytes = complete
        for _ in 0...random.randomBelow(3) {
          let byte =
            random.randomBool(Probability(1, in: 2))
            ? complete[random.randomBelow(complete.count)] : nil
          bytes[random.randomBelow(bytes.count)] = byte ?? UInt8(truncatingIfNeeded: random.next())
        }
        #expect(!errorMessage { try read(Bytes(bytes)) }.utf8.contains { $0 < 0x20 })
      }
    }
  }

  private static func firstFetch(_ name: String, _ settings: String) throws -> RegistryFetch {
    try RegistryFetch(.blob(digest(1)), on: plan(name, settings).route, authorization: nil)
  }
}
