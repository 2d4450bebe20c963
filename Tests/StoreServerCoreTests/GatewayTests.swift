import Base
import EtcdAPI
import Linux
import Protobuf
import Testing

@testable import StoreServerCore

@Suite struct `JSON gateway conversions` {
  /// A call that a real etcd served through its gateway and through gRPC.
  private struct RecordedCall {
    let route: GatewayRoute
    let jsonRequest: Bytes
    let jsonResponse: String
    let request: Bytes
    let response: Bytes
  }

  private func recordedCalls() throws -> [RecordedCall] {
    let root = #filePath.split(separator: "/").dropLast(3).joined(separator: "/")
    let text = try Files.read("/\(root)/Fixtures/etcd-gateway/calls.tsv").text
    return try text.split(byte: "\n").dropFirst().map { line in
      let cells = String(line).split(byte: "\t", omittingEmptySubsequences: false).map(String.init)
      return RecordedCall(
        route: try route(cells[0]), jsonRequest: Bytes(cells[1]), jsonResponse: cells[2],
        request: try #require(Hex.decode(cells[3])), response: try #require(Hex.decode(cells[4])))
    }
  }

  private func route(_ path: String) throws -> GatewayRoute {
    try #require(GatewayRoute(path: Bytes(path)), "\(path)")
  }

  private func range(_ json: String) throws -> RangeRequest {
    try RangeRequest(decoding: route("/v3/kv/range").decodeMessages(in: Bytes(json))[0])
  }

  private func failure(_ json: Bytes, at path: String) throws -> GatewayRequestError? {
    let route = try route(path)
    return #expect(throws: GatewayRequestError.self, "\(json.prefix(80))") {
      try route.decodeMessages(in: json)
    }
  }

  // MARK: - Routes

  @Test func `every etcd method except RangeStream has a route under /v3 and /v3beta`() throws {
    let routed = Set(GatewayRoute.paths.map(\.method))
    let others = MethodPath.allCases.filter {
      !routed.contains($0) && !$0.rawValue.hasPrefix("/keelsonpb.")
    }
    #expect(others == [.rangeStream, .healthCheck, .healthWatch])
    #expect(try route("/v3beta/kv/put").method == .put)
    #expect(GatewayRoute(path: "/v3alpha/kv/put") == nil)
    #expect(GatewayRoute(path: "/v3/kv/put/") == nil)
  }

  // MARK: - Requests

  @Test func `requests are converted to the same bytes as by Google's library`() throws {
    for call in try recordedCalls() {
      var messages = try call.route.decodeMessages(in: call.jsonRequest)
      // Google's library packs the filters of a watch.
      if call.route.method == .watch {
        messages = try messages.map { try WatchRequest(decoding: $0).encoded }
      }
      #expect(messages == [call.request], "\(call.jsonRequest)")
    }
  }

  @Test func `integers are accepted in every form that protobuf's JSON mapping allows`() throws {
    let forms: [(String, Int64)] = [
      ("1e3", 1000), (#""1.50E+2""#, 150), ("1200e-2", 12), ("-0", 0), ("0e999999999999999999", 0),
      ("9223372036854775807", .max), (#""-9223372036854775808""#, .min), ("0.07e2", 7),
    ]
    for (text, value) in forms { #expect(try range("{\"limit\": \(text)}").limit == value) }
  }

  @Test func `base64 may be URL-safe, unpadded, escaped or wrapped`() throws {
    for text in ["+/+/AA==", "-_-_AA", #"+\/+\u002fAA=="#, #"+/+/\r\nAA==\n"#] {
      #expect(try range("{\"key\": \"\(text)\"}").key == Bytes([0xFB, 0xFF, 0xBF, 0]))
    }
  }

  @Test func `base64 agrees with the string-based codec at every length`() {
    var random = PRNG(seed: 1)
    for count in 0..<70 {
      let bytes = Bytes((0..<count).map { _ in UInt8(random.randomBelow(256)) })
      #expect(Bytes(GatewayBase64.encode(bytes)).text == Base64.encode(bytes))
      #expect(GatewayBase64.decode(Bytes(Base64.encode(bytes))) == bytes)
    }
  }

  @Test func `a unary request body is one message, and a streaming one has one per JSON object`()
    throws
  {
    for body in ["", " \n", "null", "{} ignored"] { #expect(try range(body) == RangeRequest()) }
    let keepAlive = try route("/v3/lease/keepalive")
    #expect(try keepAlive.decodeMessages(in: "") == [])
    #expect(
      try keepAlive.decodeMessages(in: "{\"ID\":1}{}\n {\"ID\":2}\n")
        == [1, 0, 2].map { LeaseKeepAliveRequest(id: $0).encoded })
    let many = Bytes(String(repeating: "{}", count: 10_001))
    #expect(try failure(many, at: "/v3/watch")?.reason == .tooManyMessages(limit: 10_000))
  }

  @Test func `invalid requests are rejected with a reason`() throws {
    let cases: [(String, GatewayRequestError.Reason)] = [
      ("{", .unexpectedEnd), (#"{"key":"YQ"#, .unexpectedEnd), ("[]", .expected("an object")),
      (#"{"key":"YQ==",}"#, .expected("a string")), (#"{"key":1}"#, .expected("a string")),
      (#"{"key":"a b"}"#, .invalidBase64), (#"{"key":"YQ="}"#, .invalidBase64),
      (#"{"key":"YQ==YQ=="}"#, .invalidBase64), (#"{"key":"Y"}"#, .invalidBase64),
      (#"{"key":"\ud800"}"#, .invalidString), (#"{"key":"\x"}"#, .invalidString),
      (#"{"limit":1.5}"#, .expected("an integer")), (#"{"limit":01}"#, .expected("an integer")),
      (#"{"limit":""}"#, .expected("an integer")), (#"{"limit":1e19}"#, .integerOutOfRange),
      (#"{"limit":9223372036854775808}"#, .integerOutOfRange),
      (#"{"limit":1e99999999999999999999}"#, .integerOutOfRange),
      (#"{"keys_only":"true"}"#, .expected("true or false")),
      (#"{"keys_only":true,"keysOnly":true}"#, .duplicateField),
      (#"{"sort_order":"ascend"}"#, .unknownEnumValue(allowed: ["NONE", "ASCEND", "DESCEND"])),
      (#"{"other":[1 2]}"#, .expected("',' or ']'")), (#"{"other":x}"#, .expected("a JSON value")),
    ]
    for (json, reason) in cases {
      #expect(try failure(Bytes(json), at: "/v3/kv/range")?.reason == reason, "\(json)")
    }
    #expect(
      try failure(#"{"ID":-1}"#, at: "/v3/cluster/member/remove")?.reason == .integerOutOfRange)
    let name = Bytes(Array(#"{"name":""#.utf8) + [0xFF] + Array(#""}"#.utf8))
    #expect(try failure(name, at: "/v3/auth/role/add")?.reason == .invalidString)
    let error = try failure(#"{"compare":[{"version":0,"value":""}]}"#, at: "/v3/kv/txn")
    #expect(error == GatewayRequestError(reason: .secondOneofField, offset: 33, field: "value"))
  }

  @Test func `nesting is bounded in known and unknown fields`() throws {
    for level in [#"{"success":[{"request_txn":"#, #"{"other":["#] {
      let json = Bytes(String(repeating: level, count: 100_000))
      #expect(try failure(json, at: "/v3/kv/txn")?.reason == .tooDeep(limit: 100))
    }
  }

  // MARK: - Responses

  @Test func `responses are converted to the same JSON as by etcd's gateway`() throws {
    for call in try recordedCalls() {
      let encoder = GatewayResponseEncoder(call.route)
      let expected = call.jsonResponse + (encoder.isStream ? "\n" : "")
      #expect(try encoder.encode(call.response).text == expected)
    }
  }

  @Test func `a response converted in parts equals the complete response`() throws {
    let pairs = ["a", "b", "c"].map { KeyValue(key: $0, value: $0) }
    for count: Int64 in [0, 3] {
      let parts = [
        RangeResponse(header: ResponseHeader(revision: 1), kvs: [pairs[0]]),
        RangeResponse(kvs: [pairs[1]]), RangeResponse(kvs: [pairs[2]], count: count),
      ].map(\.encoded)
      var encoder = GatewayResponseEncoder(try route("/v3/kv/range"))
      let complete = try encoder.encode(Bytes(joining: parts))
      let chunks = try parts.map { try encoder.encode(part: $0) }
      #expect(Bytes(joining: chunks + [encoder.ending]) == complete)
    }
  }

  // MARK: - Fuzzing

  private func mutate(_ bytes: Bytes, _ random: inout PRNG) -> Bytes {
    var mutated = bytes.array
    let syntax = Array(#"{}[]",:\u0189-.eE=n "#.utf8)
    for _ in 0...random.randomBelow(3) where !mutated.isEmpty {
      let index = random.randomBelow(mutated.count)
      switch random.randomBelow(5) {
      case 0: mutated[index] = UInt8(random.randomBelow(256))
      case 1: mutated.insert(syntax[random.randomBelow(syntax.count)], at: index)
      case 2: mutated.remove(at: index)
      case 3: mutated.insert(contentsOf: mutated[random.randomBelow(index + 1)..<index], at: index)
      default: mutated.removeLast(mutated.count - index)
      }
    }
    return Bytes(mutated)
  }

  @Test func `mutated input never traps, and accepted requests are valid protobuf`() throws {
    var random = PRNG(seed: 42)
    var accepted = 0
    for call in try recordedCalls() {
      for _ in 0..<1000 {
        _ = try? GatewayResponseEncoder(call.route).encode(mutate(call.response, &random))
        let json = mutate(call.jsonRequest, &random)
        for message in (try? call.route.decodeMessages(in: json)) ?? [] {
          accepted += 1
          if call.route.method == .txn { _ = try TxnRequest(decoding: message) }
          if call.route.method == .roleAdd { _ = try AuthRoleAddRequest(decoding: message) }
          var reader = ProtobufReader(message)
          while let field = try reader.nextField() { try reader.skip(field) }
        }
      }
    }
    #expect(accepted > 2000)
  }
}
