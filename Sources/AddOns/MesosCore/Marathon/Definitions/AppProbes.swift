import JSON
import KubeClientCore

/// An app's health check and readiness check, as the probes of its container.
struct AppProbes: Equatable {
  private(set) var probes: JSONValue = [:]
  /// How long failures are ignored after a start, or nil without a health check.
  private(set) var graceSeconds: Int?
  private(set) var hasReadinessCheck = false

  init(_ app: MarathonField, ports: [MarathonPort]) {
    let (health, readiness) = (app["healthChecks"].elements, app["readinessChecks"].elements)
    if let check = health.first { read(health: check, ports: ports) }
    if let check = readiness.first { read(readiness: check, ports: ports) }
    for further in health.dropFirst() + readiness.dropFirst() {
      further.reject(
        "is not supported: an app can have one health check and one readiness check; "
          + "combine the checks in one COMMAND check")
    }
  }

  private mutating func read(health check: MarathonField, ports: [MarathonPort]) {
    let grace = check["gracePeriodSeconds"].seconds ?? 300
    let interval = max(check["intervalSeconds"].seconds ?? 60, 1)
    let failures = check["maxConsecutiveFailures"].integer(0...1_000_000) ?? 3
    let action = Self.probeAction(of: check, ports: ports)
      .replacing(["timeoutSeconds": .integer(check["timeoutSeconds"].seconds ?? 20)])
    func probe(every seconds: Int, failures: Int) -> JSONValue {
      action.replacing([
        "periodSeconds": .integer(seconds),
        "failureThreshold": .integer(min(failures, Int(Int32.max))),
      ])
    }
    // Marathon's grace period ends with the first successful check, which matches the behavior of a
    // startup probe.
    let startup = probe(every: 1, failures: failures == 0 ? .max : grace + interval * failures)
    graceSeconds = grace
    probes = [
      "startupProbe": startup.replacing([
        "initialDelaySeconds": .integer(check["delaySeconds"].seconds)
      ]),
      "readinessProbe": probe(every: interval, failures: 1),
      "livenessProbe": failures == 0 ? .null : probe(every: interval, failures: failures),
    ]
  }

  private static func probeAction(of check: MarathonField, ports: [MarathonPort]) -> JSONValue {
    check.allowIgnoredMembers("path", "port", "portIndex", "ignoreHttp1xx")
    check["ipProtocol"].readChoice("IPv4")
    let kind =
      check["protocol"].readChoice(
        "HTTP", "HTTPS", "TCP", "COMMAND", "MESOS_HTTP", "MESOS_HTTPS", "MESOS_TCP")
      ?? "HTTP"
    if kind == "COMMAND" {
      let script = check["command"]["value"].required.text
      return ["exec": ["command": ["/bin/sh", "-c", .optionalString(script?.unexpanded)]]]
    }
    let index = check["portIndex"].integer(0...MarathonLimits.portsMax) ?? 0
    let port = check["port"].integer(1...65_535) ?? ports.dropFirst(index).first?.container
    if port == nil { check["portIndex"].reject("must be the index of one of the app's ports") }
    if kind.hasSuffix("TCP") { return ["tcpSocket": ["port": .integer(port)]] }
    return httpGetAction(of: check, port: port, isSecure: kind.hasSuffix("HTTPS"))
  }

  private mutating func read(readiness check: MarathonField, ports: [MarathonPort]) {
    check.allowIgnoredMembers("name", "preserveLastResponse")
    for status in check["httpStatusCodesForReady"].elements { _ = status.integer(200...399) }
    let name = check["portName"].text ?? "http-api"
    let port = ports.first { $0.name == name }?.container
    if port == nil { check["portName"].reject("must be the name of one of the app's ports") }
    let isSecure = check["protocol"].readChoice("HTTP", "HTTPS") == "HTTPS"
    let probe = Self.httpGetAction(of: check, port: port, isSecure: isSecure).replacing([
      "periodSeconds": .integer(check["intervalSeconds"].seconds ?? 30),
      "timeoutSeconds": .integer(check["timeoutSeconds"].seconds ?? 10),
    ])
    hasReadinessCheck = true
    probes = probes.replacing(["readinessProbe": probe])
  }

  private static func httpGetAction(of check: MarathonField, port: Int?, isSecure: Bool)
    -> JSONValue
  {
    let path = check["path"].text ?? "/"
    return [
      "httpGet": [
        "path": .string(path), "port": .integer(port), "scheme": isSecure ? "HTTPS" : "HTTP",
      ]
    ]
  }
}
