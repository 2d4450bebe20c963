import Base
import EtcdAPI
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

/// Whatever clients send, every request gets a response, and every stored object would pass
/// validation again.
@Suite struct `Fuzzing the API server` {
  private static let requestsPerSeed = 60

  @Test(arguments: fuzzSeeds)
  func `each request gets one response and only valid objects are stored`(seed: UInt64) {
    let harness = APIHarness()
    for name in ["w", "other"] {
      harness.send(
        "POST", "/api/v1/namespaces",
        body: ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": .string(name)]])
    }
    var mutation = RequestMutation(seed: seed)
    var sent: [(id: RequestID, request: APIRequest)] = []
    for object in FuzzObjects.all {
      let kind = Kind(of: object)
      let directory = kind.isNamespaced ? "/namespaces/w" : ""
      let group = kind.group.isEmpty ? "/api/v1" : "/apis/\(kind.apiVersion)"
      if mutation.chance(1, in: 2) {
        harness.send("POST", "\(group)\(directory)/\(kind.plural)", body: object)
      }
    }
    var written = WrittenObjects()
    for _ in 0..<Self.requestsPerSeed {
      let request = mutation.request()
      let id = harness.server.begin(request)
      sent.append((id, request))
      // The stored objects must be valid regardless of the response.
      for object in written.drain(from: harness) { ObjectCheck.check(object, "seed \(seed)") }
      if mutation.chance(1, in: 10) { harness.advance(.milliseconds(300)) }
    }
    harness.advance(.seconds(62))
    for (id, request) in sent {
      let server = harness.server
      #expect(
        server.responses[id] != nil || server.heads[id] != nil || server.forwarded[id] != nil
          || server.proxied[id] != nil,
        "seed \(seed): \(request.method) \(request.target) has no answer")
    }
    for object in harness.objects { ObjectCheck.check(object, "seed \(seed)") }
  }

  @Test func `some fuzzed requests succeed in writing objects`() {
    var written = 0
    var codes: Set<Int> = []
    for seed in UInt64(0)..<10 {
      let harness = APIHarness()
      harness.send(
        "POST", "/api/v1/namespaces",
        body: ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "w"]])
      var mutation = RequestMutation(seed: seed)
      for _ in 0..<Self.requestsPerSeed {
        let id = harness.server.begin(mutation.request())
        if let code = harness.server.responses[id]?.code { codes.insert(code) }
      }
      written += harness.objects.count
    }
    #expect(written > 30)
    #expect(codes.isSuperset(of: [200, 201, 400, 404, 415, 422]))
  }

  /// Valid bodies are accepted, and the others are rejected with the matching error.
  @Test func `some fuzzed protobuf requests succeed in writing objects`() {
    var codes: [Int: Int] = [:]
    for seed in UInt64(0)..<6 {
      let harness = APIHarness()
      harness.send(
        "POST", "/api/v1/namespaces",
        body: ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "w"]])
      var mutation = RequestMutation(seed: seed)
      for object in FuzzObjects.all {
        var request = APIRequest(
          method: "POST", target: mutation.path(of: Kind(of: object), method: "POST"),
          fields: ["content-type": "application/vnd.kubernetes.protobuf"],
          body: mutation.protobuf(object))
        request.certificate = .administrator
        let id = harness.server.begin(request)
        if let code = harness.server.responses[id]?.code { codes[code, default: 0] += 1 }
      }
      for object in harness.objects { ObjectCheck.check(object, "seed \(seed)") }
    }
    #expect(codes[201, default: 0] > 40 && codes[400, default: 0] > 20, "\(codes)")
  }
}
