import Base
import HTTP
import JSON
import Testing

@testable import NodeAgentCore

@Suite struct `Access to the agent's port` {
  private let permissions = NodePermission.sufficientPermissions(isGet: true, path: ["pods"])

  private func review(of check: RequestAccessCheck) throws -> NodeAccessReview {
    let review: NodeAccessReview? = if case .review(let review) = check.next { review } else { nil }
    return try #require(review)
  }

  private func rejection(of check: RequestAccessCheck) -> StatusCode? {
    if case .reject(let rejection) = check.next { rejection.status } else { nil }
  }

  /// Responds to the next review, and returns its spec.
  @discardableResult
  private func respond(_ status: JSONValue, to check: inout RequestAccessCheck) throws -> JSONValue?
  {
    let review = try review(of: check)
    let response: JSONValue = ["status": status]
    check.handle(try review.parseResult(status: 201, body: Bytes(response.text())))
    return try JSONValue(parsing: review.call.body)["spec"]
  }

  @Test func `a token is authenticated, then its user is checked for each permission in order`()
    throws
  {
    var check = RequestAccessCheck(
      authorization: "bearer abc", node: "n1", permissions: permissions)
    let user: JSONValue = ["username": "ada", "uid": "7", "groups": ["dev"], "extra": ["k": ["v"]]]
    #expect(try respond(["authenticated": true, "user": user], to: &check) == ["token": "abc"])
    let attributes: JSONValue = [
      "verb": "get", "version": "v1", "resource": "nodes", "subresource": "pods", "name": "n1",
    ]
    let expected: JSONValue = [
      "user": "ada", "uid": "7", "groups": ["dev"], "extra": ["k": ["v"]],
      "resourceAttributes": attributes,
    ]
    #expect(try respond(["allowed": false], to: &check) == expected)
    var denied = check
    #expect(
      try respond(["allowed": true], to: &check)?["resourceAttributes"]?["subresource"] == "proxy")
    #expect(check.next == .allow)
    try respond([:], to: &denied)
    #expect(rejection(of: denied) == .forbidden)
  }

  @Test func `a malformed Authorization header is rejected without a TokenReview`() {
    let long = Bytes(
      "Bearer " + String(repeating: "a", count: RequestAccessCheck.tokenBytesMax + 1))
    let headers: [Bytes?] = [
      nil, "", "Bearer", "Bearer ", "Bearer a b", "Basic a", Bytes([0xFF]), long,
    ]
    for header in headers {
      let check = RequestAccessCheck(authorization: header, node: "n1", permissions: permissions)
      #expect(rejection(of: check) == .unauthorized)
    }
  }

  @Test func `an incomplete review response grants no access`() throws {
    let start = RequestAccessCheck(
      authorization: "Bearer abc", node: "n1", permissions: permissions)
    let statuses: [JSONValue] = [
      ["allowed": true], ["authenticated": true], ["user": ["username": "ada"]],
      ["authenticated": true, "user": ["username": ""]],
    ]
    for status in statuses {
      var check = start
      try respond(status, to: &check)
      #expect(rejection(of: check) == .unauthorized)
    }
    let review = try review(
      of: RequestAccessCheck(user: "ada", groups: [], node: "n1", permissions: permissions))
    for (code, body) in [(500, #"{"status":{"allowed":true}}"#), (201, "{}"), (201, "<html>")] {
      #expect(throws: HostOperationError.self) {
        try review.parseResult(status: code, body: Bytes(body))
      }
    }
  }

  @Test func `cached authentications, approvals and denials each have their own lifetime`() {
    var cache = AccessReviewCache(AccessReviewCache.Lifetimes())
    let start = Instant(nanoseconds: 0)
    let rows: [(NodeAccessReview.Result.Kind, Int)] = [
      (.authenticated, 120), (.allowed, 300), (.denied, 30),
    ]
    for (kind, seconds) in rows {
      cache.add(NodeAccessReview.Result(kind: kind), for: "key", at: start)
      #expect(cache.result(for: "key", at: start + .seconds(seconds - 1))?.kind == kind)
      #expect(cache.result(for: "key", at: start + .seconds(seconds)) == nil)
    }
  }

  @Test func `the review cache is bounded, and denials do not evict allowed results`() {
    var cache = AccessReviewCache(AccessReviewCache.Lifetimes())
    let (now, count) = (Instant(nanoseconds: 0), AccessReviewCache.countMax + 20)
    cache.add(NodeAccessReview.Result(kind: .allowed), for: "good", at: now)
    for kind in [NodeAccessReview.Result.Kind.denied, .allowed] {
      for number in 0..<count {
        cache.add(NodeAccessReview.Result(kind: kind), for: Bytes("\(kind)\(number)"), at: now)
      }
      #expect(cache.count <= AccessReviewCache.countMax)
      if kind == .denied { #expect(cache.result(for: "good", at: now) != nil) }
    }
    #expect(cache.result(for: Bytes("allowed\(count - 1)"), at: now) != nil)
  }
}

/// The formats are those of the kernel's admin-guide/cgroup-v2 and cgroup-v1/blkio-controller.
@Suite struct `Disk counters` {
  @Test func `disk counters are parsed to the same values in both cgroup versions`() {
    let expected = [
      DiskCounters(device: "8:16", reads: 192, writes: 353, readBytes: 1459, writtenBytes: 3147)
    ]
    let stat = "8:16 rbytes=1459 wbytes=3147 rios=192 wios=353 dbytes=0 dios=0\n7:0 \n"
    #expect(DiskCounters.parseCgroupV2(inIOStat: stat) == expected)
    let first = DiskCounters.parseCgroupV1(
      operations: "8:16 Read 192\n8:16 Write 353\n8:16 Sync 5\n8:16 Total 545\nTotal 545\n",
      bytes: "8:16 Read 1459\n8:16 Write 3147\n")
    #expect(first == expected)
  }
}
