import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// Seeded fuzz tests: nothing crashes, no identity is forged, and every response is one that
/// Kubernetes could send.
@Suite struct `Fuzzing authentication` {
  private func mutated(_ text: Bytes, _ random: inout PRNG) -> Bytes {
    var bytes = text.array
    for _ in 0...random.randomBelow(3) {
      guard !bytes.isEmpty else { break }
      let offset = random.randomBelow(bytes.count)
      switch random.randomBelow(4) {
      case 0: bytes[offset] = UInt8(random.randomBelow(256))
      case 1: bytes.remove(at: offset)
      case 2: bytes.insert(contentsOf: bytes[offset..<min(offset + 9, bytes.count)], at: offset)
      default:
        let piece = ["null", "-1", "1e999", "\"\"", "[]", "{}", "9223372036854775808", "\\u0000"]
        bytes.replaceSubrange(
          offset..<offset, with: Array(piece[random.randomBelow(piece.count)].utf8))
      }
    }
    return Bytes(bytes)
  }

  @Test func `mutated claims that parse survive a round trip`() throws {
    var claims = ServiceAccountClaims(
      issuer: "i", audiences: ["a", "b"], from: 1, until: 2, id: "j", namespace: "w",
      account: .init(name: "robot", uid: "u"))
    claims.bound = .pod(.init(name: "p", uid: "v"))
    claims.node = .init(name: "n", uid: "")
    #expect(ServiceAccountClaims(claims.bytes) == claims)
    var random = PRNG(seed: 5)
    var readCount = 0
    for _ in 0..<4000 {
      guard let read = ServiceAccountClaims(mutated(claims.bytes, &random)) else { continue }
      readCount += 1
      #expect(ServiceAccountClaims(read.bytes) == read)
    }
    #expect(readCount > 100)
  }

  @Test func `mutated tokens and headers never grant system:masters`() {
    let tokens = TokenScenario()
    let token = tokens.token()
    var random = PRNG(seed: 6)
    for _ in 0..<300 {
      let fields: HeaderFields = [
        "authorization": mutated(Bytes("Bearer \(token)"), &random),
        "impersonate-user": mutated("jane", &random),
        "impersonate-group": mutated("system:masters", &random),
        "impersonate-extra-%zz": mutated("x", &random),
      ]
      let response = tokens.harness.send("GET", "/api/v1/secrets", user: nil, fields: fields)
      #expect([401, 403, 500].contains(response.code))
    }
  }

  @Test(arguments: [
    (
      "/apis/authorization.k8s.io/v1/subjectaccessreviews",
      #"{"spec":{"user":"u","groups":["g"],"resourceAttributes":{"verb":"get","name":"n"}}}"#
    ),
    (
      "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews", #"{"spec":{"namespace":"w"}}"#
    ),
    (
      "/apis/authentication.k8s.io/v1/tokenreviews",
      #"{"spec":{"token":"t","audiences":["a"]}}"#
    ),
    (
      "/api/v1/namespaces/w/serviceaccounts/robot/token",
      #"{"spec":{"audiences":["a"],"expirationSeconds":900,"boundObjectRef":{"kind":"Pod","#
        + #""apiVersion":"v1","name":"p"}}}"#
    ),
  ])
  func `mutated reviews get a valid response`(path: String, body: String) {
    let tokens = TokenScenario()
    var random = PRNG(seed: 7)
    for _ in 0..<300 {
      var request = APIRequest(
        method: "POST", target: path, fields: ["content-type": "application/json"],
        body: mutated(Bytes(body), &random))
      request.certificate = .administrator
      let id = tokens.harness.server.begin(request)
      let code = tokens.harness.server.responses[id]?.code ?? 0
      #expect([201, 400, 404, 422].contains(code))
    }
  }
}
