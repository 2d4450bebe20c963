import Base
import Foundation
import JSON
import PromQL
import Testing

@testable import MonitoringCore

/// Keelson expands templates, and `promtool test rules` verifies that Prometheus produces the same
/// text.
@Suite struct `Rules compared with Prometheus` {
  @Test(arguments: [
    0, 0.125, -0.000_012_345, 2.5, 59.9996, 999_999.5, 1_709_251_200.25, .nan, .infinity,
  ])
  func `templates expand to the same text as in Prometheus`(value: Double) throws {
    let templates = #"""
      {{ $value }} {{ .Value | humanize }} {{ humanize1024 $value }} {{ humanize "1500" }}
      {{ humanizeDuration $value }} {{ humanizePercentage $value }} {{ humanizeTimestamp $value }}
      {{ $v := $value }}{{ printf "%.2f %.0f %8.3g|%-9.1e|%f %07.1f%%" $v $v $v $v $v $v }}
      {{ printf "%s %q %+d %v %d %s" "a" "b" 3 true $value }} {{ printf "%.1s" "ab" 1 }}
      {{ $labels }} {{ $labels.none }} {{ .Labels.job }} {{ index $labels "job" }} {{ len $labels }}
      {{ if gt $value 2.0 }}a{{ else if eq $labels.job "x" "api" }}b{{ else }}c{{ end }}
      a {{- /* }} */ -}} b {{- with $labels.none }}c{{ else -}} d{{ end }} {{-3}} {{ print 1 2 "e" }}
      {{ $n := 0 }}{{ range $k, $v := $labels }}{{ $k }}={{ . }}{{ $n = $v }},{{ end }}{{ $n }}
      {{ with query "m" }}{{ . | first | value }} {{ (first .).Labels.job }} {{ $.Value }}{{ end }}
      {{ range query "m or vector(1)" | sortByLabel "job" }}[{{ label "job" . }}]{{ end }}
      {{ or $labels.none "x" }} {{ and 0 (first (query "none")) }} {{ not 1 }} {{ le "a" "b" }}
      {{ stripPort $labels.instance }} {{ stripPort "[::1]:80" }} {{ stripDomain $labels.instance }}
      {{ reReplaceAll "(a)|:.*" "<$1>" $labels.instance }} {{ match "^a" "ab" }} {{ title "a b-c" }}
      {{ toUpper "é" }} {{ urlquery "a b&é" }} {{ graphLink "a{b}" }} {{ parseDuration "1h1ms" }}
      """#
    try compare(templates.split(separator: "\n").map(String.init), value: value)
  }

  /// Set `KEELSON_RULES` to use another directory of rule files or PrometheusRules.
  @Test func `Ceph's rules are parsed, and their templates expand as in Prometheus`() throws {
    let path = ProcessInfo.processInfo.environment["KEELSON_RULES"] ?? "/etc/prometheus/ceph"
    let directory = try installed(path, by: "ceph-prometheus-alerts")
    var (rules, errors) = ([MonitoringRule](), [JSONFieldError]())
    for file in try FileManager.default.contentsOfDirectory(
      at: directory, includingPropertiesForKeys: nil)
    {
      for document in try YAMLDocument.documents(in: contents(of: file)).map(\.value) {
        let object: JSONValue = ["spec": document["spec"] ?? document]
        rules += RuleGroup.parseGroups(in: object, errors: &errors).flatMap(\.rules)
      }
    }
    for case .failure(let mistake) in rules.map(\.compiled) { errors.append(mistake) }
    #expect(errors == [] && rules.count > 50)
    let templates = Set(
      rules.flatMap(\.annotations.pairs).map(\.value).filter { $0.contains("{{") })
    print("\(rules.count) rules, \(templates.count) templates")
    try compare(templates.sorted(), value: 1234.5678)
  }

  private func compare(_ templates: [String], value: Double) throws {
    let labels: Labels = ["__name__": "m", "job": "api", "instance": "a.example:80"]
    var source = [TimeSeries(labels: labels, samples: [Sample(time: 0, value: value)])]
    // Ceph's templates query which Ceph daemons are down.
    for name in Set(templates.joined().matches(of: /ceph_\w+/).map { String($0.0) }) {
      let daemon: Labels = ["__name__": name, "ceph_daemon": "osd.1", "hostname": "a"]
      source.append(TimeSeries(labels: daemon, samples: [Sample(time: 0, value: 0)]))
    }
    var (rules, expectations) = ([JSONValue](), [JSONValue]())
    for (index, template) in templates.enumerated() {
      let text = try Template(template).expand(labels: labels, value: value) {
        try Query($0).evaluate(in: 0...0, step: 1, over: source)
      }
      let name = JSONValue.string("A\(index)")
      let alert: JSONValue = [
        "exp_labels": ["job": "api", "instance": "a.example:80"],
        "exp_annotations": ["a": .string(text)],
      ]
      rules.append(["alert": name, "expr": "m", "annotations": ["a": .string(template)]])
      expectations.append(["eval_time": "0s", "alertname": name, "exp_alerts": [alert]])
    }
    let input: [JSONValue] = source.map {
      ["series": .string($0.labels.selectorText), "values": .string("\($0.samples[0].value)")]
    }
    try runPromtool(
      rules,
      ["interval": "1m", "input_series": .array(input), "alert_rule_test": .array(expectations)])
  }

  private func runPromtool(_ rules: [JSONValue], _ test: JSONValue) throws {
    let directory = try ScratchDirectory()
    defer { withExtendedLifetime(directory) {} }
    let groups: JSONValue = ["groups": [["name": "all", "rules": .array(rules)]]]
    let path = try directory.write(Bytes(groups.text()), to: "rules.yml")
    let tests: JSONValue = ["rule_files": [.string(path)], "tests": [test]]
    let arguments = ["test", "rules", try directory.write(Bytes(tests.text()), to: "tests.yml")]
    _ = try output(of: prometheusProgram("promtool"), arguments)
  }
}
