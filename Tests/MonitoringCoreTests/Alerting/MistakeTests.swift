import MonitoringCore
import Testing

@Suite struct `Errors in an alerting configuration` {
  private func receivers(route: String) -> String {
    """
    route: {\(route)}
    receivers: [{name: nobody}, {name: team, webhookConfigs: [{url: "http://team"}]}]
    """
  }

  @Test(arguments: ["match: {host: a}", "match_re: {host: a|c}"])
  func `the deprecated match and match_re fields are accepted`(condition: String) throws {
    let route = "receiver: nobody, routes: [{receiver: team, \(condition)}]"
    let rig = try RulerRig(receivers: receivers(route: route))
    try rig.advance(1, load: ["a": 2, "b": 2])
    #expect(rig.postSummaries == ["1: a firing"] && rig.reportedErrors == [])
  }

  @Test(arguments: [
    "matcher: []", "matchers: {host: b}", "matchers: [host=b]", "match: [b]", "match_re: {a: '['}",
  ])
  func `an invalid matcher disables only its own route`(condition: String) throws {
    let route = "receiver: team, routes: [{receiver: nobody, \(condition)}]"
    let rig = try RulerRig(receivers: receivers(route: route))
    try rig.advance(1, load: ["a": 2])
    #expect(rig.postSummaries == ["1: a firing"])
    #expect(rig.reportedErrors.map { $0.hasSuffix("spec.route.routes[0] is ignored.") } == [true])
  }

  @Test(arguments: [("group_by: [a]", "is ignored"), ("repeatInterval: soon", "default is used")])
  func `an invalid field that does not affect alert matching does not disable the route`(
    field: String, consequence: String
  ) throws {
    let rig = try RulerRig(receivers: receivers(route: "receiver: team, " + field))
    try rig.advance(1, load: ["a": 2])
    #expect(rig.postSummaries == ["1: a firing"])
    #expect(rig.reportedErrors.map { $0.contains(consequence) } == [true])
  }

  @Test func `an invalid root route reports that nobody is notified and resolves no alerts`() throws
  {
    let rig = try RulerRig()
    try rig.advance(1, load: ["a": 2])
    for name in ["taem", "team"] {
      try rig.handle(.configurations([try RulerRig.object(receivers(route: "receiver: " + name))]))
    }
    #expect(rig.postSummaries == ["1: a firing"])
    #expect(rig.reportedErrors.map { $0.hasSuffix("sends no notifications.") } == [true])
  }

  @Test func `an invalid group interval resolves no alerts`() throws {
    let rig = try RulerRig()
    try rig.advance(1, load: ["a": 2])
    let edited = "groups: [{name: a, interval: 1 min, rules: [{alert: Busy, expr: load > 1}]}]"
    try rig.handle(.rules([try RulerRig.object(edited)]))
    #expect(rig.postSummaries == ["1: a firing"] && rig.reportedErrors.count == 1)
  }

  @Test(arguments: ["{alert: A, expr: '('}", "{alert: A, expr: none, four: 5m}"])
  func `a frequently repeated error creates a limited number of Events`(rule: String) throws {
    let rig = try RulerRig(rules: Array(repeating: rule, count: 50).joined(separator: ","))
    #expect(rig.reportedErrors.count == 20)
  }

  @Test func `a rule fails if its annotations would use too much memory`() throws {
    let text = String(repeating: "x", count: 60_000)
    let rig = try RulerRig(rules: "{alert: A, expr: load, annotations: {a: \(text)}}")
    try rig.advance(1, load: Dictionary(uniqueKeysWithValues: (0..<1200).map { ("\($0)", 1.0) }))
    #expect(rig.reportedErrors.map { $0.contains("exceed 64 MiB") } == [true])
  }
}
