import JSON
import Testing

@testable import ClusterCore

/// A simulated host that applies the steps of a settings update.
private struct SettingsHost {
  var local: [String: String]
  var running: [String: String]
  var applied = AppliedSettings()

  init(_ local: [String: String]) {
    (self.local, running) = (local, local)
  }

  mutating func apply(_ settings: ClusterSettings, stopAfter count: Int = .max) throws {
    let changes = settings.differences(with: local, inherited: applied.inherited).changes
    if count > 0, let pending = applied.beginning(changes, local: local) {
      applied = try #require(AppliedSettings(pending.json))
      guard count > 1 else { return }
      for (key, value) in changes { local[key] = value.isEmpty ? nil : value }
      running = local
    }
    if count > 2 {
      applied = try #require(AppliedSettings(AppliedSettings(completed: settings).json))
    }
  }
}

@Suite struct `Cluster settings` {
  private func updated(_ base: ClusterSettings, _ values: [String: String]) throws
    -> ClusterSettings
  {
    var settings = base
    for (key, value) in values { settings.set(key, to: value, local: "joined") }
    settings.id += "+"
    return try #require(ClusterSettings(settings.json))
  }

  @Test func `an update replaces inherited values and keeps overrides, even if interrupted`() throws
  {
    let first = try updated(ClusterSettings(), ["a": "1", "b": "1", "c": "1", "d": "1"])
    let second = try updated(first, ["a": "2", "b": "2", "d": ""])
    let third = try updated(second, ["a": "3"])
    for (one, two) in (0...4).flatMap({ one in (0...4).map { (one, $0) } }) {
      var host = SettingsHost(["a": "joined", "b": "own", "d": "joined", "e": "own"])
      try host.apply(first, stopAfter: one)
      try host.apply(second, stopAfter: two)
      #expect(!host.applied.isCurrent(third.id, local: host.local))
      try host.apply(third)
      #expect(host.running == ["a": "3", "b": "own", "c": "1", "e": "own"], "\(one), \(two)")
      #expect(host.applied.isCurrent(third.id, local: host.local))
    }
  }

  @Test func `settings are applied again when a host's override is removed`() throws {
    let settings = try updated(ClusterSettings(), ["a": "1"])
    var host = SettingsHost(["a": "own"])
    try host.apply(settings)
    #expect(host.applied.isCurrent(settings.id, local: host.local))
    #expect(!host.applied.isCurrent(settings.id, local: [:]))
  }

  @Test func `hosts apply an update one at a time, and none starts after a failure`() {
    var (first, second) = (host("a", 1), host("b", 2))
    (first.uid, second.uid) = ("1", "2")
    var failed = HostAgentReport(version: "1.0.0")
    (failed.settingsID, failed.state) = ("x", .failed)
    func rollout(_ id: String, _ reports: [String: HostAgentReport], lock: String?)
      -> SettingsRollout
    {
      SettingsRollout(id: id, hosts: HostList([first, second]), reports: reports, lockHolder: lock)
    }
    #expect([first, second].map(rollout("x", [:], lock: "1").mayStart) == [true, false])
    #expect(!rollout("x", ["1": failed], lock: nil).mayStart(second))
    #expect(rollout("y", ["1": failed], lock: nil).mayStart(second))
    #expect(rollout("x", ["removed": failed], lock: "removed").mayStart(second))
    #expect(
      [first, second].map(rollout("y", ["1": failed], lock: nil).state) == [.pending, .pending])
  }

  @Test func `a host's failure reason is reported without control characters`() {
    let json: JSONValue = ["version": "1", "state": "failed", "reason": "a\u{1B}[2Jb\nlog"]
    #expect(HostAgentReport(json)?.reason == "a?[2Jb")
  }
}
