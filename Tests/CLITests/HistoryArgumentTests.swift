import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import Linux
import Testing
@testable import CLI

@Suite struct `The arguments of keelson undo` {
  /// Builds a query with a kubeconfig whose namespace is `team`. Nothing is sent.
  func parameters(_ line: String) throws -> [String: String] {
    let path = "/tmp/keelson-test-\(Machine.processID)-\(Machine.randomUInt64())"
    let ca = try CertificateAuthority.create(
      commonName: "test", now: Machine.wallTime(), validity: .seconds(3600)
    ).certificate.pem()
    let kubeconfig = """
      current-context: a
      contexts: [{name: a, context: {cluster: a, user: a, namespace: team}}]
      clusters:
      - name: a
        cluster: {server: "https://127.0.0.1:1", certificate-authority-data: "\(Base64.encode(ca))"}
      users: [{name: a, user: {token: a}}]
      """
    try Files.replace(path, with: Bytes(kubeconfig))
    defer { try? Files.remove(path) }
    let values = try #require(Command.undo.flags).parse(words(line) + ["--kubeconfig", path])
    return try HistoryQuery(values, passing: ["since", "user"], loop: EventLoop()).parameters
  }

  @Test func `a named object is in the context's namespace, unless one is given`() throws {
    let expected = ["resource": "deploy", "name": "web", "namespace": "team"]
    #expect(try parameters("deploy/web") == expected && parameters("deploy web") == expected)
    #expect(try parameters("deploy/web -n shop")["namespace"] == "shop")
  }

  @Test func `a history query without an object name ignores the context's namespace`() throws {
    #expect(try parameters("--user alice --since 10m") == ["user": "alice", "since": "10m"])
  }

  @Test(arguments: ["--user=", "--since=", "--namespace=", "deploy/", "/web"])
  func `an empty value, as from an unset shell variable, does not widen the selection`(line: String)
  {
    #expect(throws: InvalidFlagError.self) { try parameters(line) }
  }

  @Test(arguments: ["deploy/a deploy/b", "deploy a b", "deploy/web -A", "-A -n shop"])
  func `ambiguous history operands and namespace flags are rejected`(line: String) {
    #expect(throws: InvalidFlagError.self) { try parameters(line) }
  }

  @Test(arguments: [
    ("--since 1h", "add -A"), ("deploy --since 1h", "add -A"), ("--id 1 -o yaml", "expected json"),
    ("--revision 1 --id 2", "cannot be combined"),
    ("--revision 1 --since 1h", "cannot be combined"),
    ("--id 1 --user alice", "cannot be combined"),
  ])
  func `missing or conflicting selection flags are a usage error`(line: String, advice: String)
    async throws
  {
    let result = try await CommandResult("undo --kubeconfig /dev/null \(line)")
    #expect(result.code == 2 && result.errors.contains(advice))
  }

  @Test(arguments: ["90m", "2d", "977", "2026-12-31T20:30:00Z"])
  func `a time that does not depend on the time zone is sent unchanged`(text: String) throws {
    #expect(try HistoryQuery.normalizedTimeArgument(text) == text)
  }

  @Test func `a local time is converted to RFC 3339, and an invalid one is rejected`() throws {
    let local = try #require(
      WallTime(rfc3339: HistoryQuery.normalizedTimeArgument("2026-12-31 20:30")))
    let utc = try #require(WallTime(rfc3339: "2026-12-31T20:30:00Z"))
    #expect(abs(local.milliseconds - utc.milliseconds) <= 14 * 3_600_000)
    #expect(throws: InvalidFlagError.self) { try HistoryQuery.normalizedTimeArgument("25:61") }
  }
}
