import Foundation
import Testing

@Suite struct `Queries compared with Prometheus` {
  @Test func `all queries of Ceph's dashboards return the same results as in Prometheus`() throws {
    let dashboards = try CephDashboards()
    let queries = dashboards.queries.sorted()
    let instants = queries.map { PrometheusAPIRequest.instant($0) }
    let others = queries.map { PrometheusAPIRequest.range($0) } + dashboards.variableRequests
    let responses = try PrometheusComparison.rounded.run(
      others + instants, over: dashboards.series())
    #expect(queries.count > 150)
    for (question, response) in zip(others, responses) { #expect(response.hasData, "\(question)") }
    report(responses, of: queries.count, minDataFraction: 0.95)
  }

  /// Set `KEELSON_QUERY_SEED` and `KEELSON_QUERIES` to change the seed and the number of queries.
  @Test func `generated queries return the same results as in Prometheus`() throws {
    let environment = ProcessInfo.processInfo.environment
    let first = environment["KEELSON_QUERY_SEED"].flatMap { UInt64($0) } ?? 1
    let count = environment["KEELSON_QUERIES"].flatMap { Int($0) } ?? 500
    let requests = (first...).prefix(count).flatMap { QueryGenerator(seed: $0).requests() }
    let responses = try PrometheusComparison.rounded.run(
      requests, over: SyntheticSeries.service(seed: first))
    for (question, response) in zip(requests, responses) {
      #expect(response.status != 400, "\(question)")
    }
    report(responses, of: count, minDataFraction: 0.7)
  }

  @Test func `syntax, ordering and number formats match Prometheus`() throws {
    let queries = #"""
      -2 ^ 2 ^ -1 * 3 + 010 % 5 - 0x1F; 1024 ^ 3; 1e21; 1e-7; -0; +Inf; nan; 5.; 1 - -1
      vector(1e21); vector(1e-7); vector(123456789012345678); vector(0.000001); vector(5e-324)
      "a\tb\u00e9\x41\101\"<"; 'it\'s'; `a\n`; level[2m]; odd[10m] offset 5m; info[3m:]
      sort(temperature); sort_desc(temperature); topk(3, temperature); bottomk(2, temperature)
      SUM(info) BY (job,) # comment; info{job="db",} OFFSET 1m; sum; offset; a:b:c{on="x"}
      count by (on, sum, bool) (info); absent(none{a="1",b=~"2",c="3",c="4"}); absent((none{a="1"}))
      histogram_count(info); histogram_sum(info); histogram_fraction(0, 1, info); +info
      sort_desc(temperature) * on (job) group_left info; count_values("job", info) by (job)
      """#
    try compare(queries) { $0.status == 200 }
  }

  @Test func `invalid queries are rejected with the same messages as in Prometheus`() throws {
    let queries = #"""
      up{; up{job; up{job=; up{job=api}; up{job="a" b="c"}; up{1="a"}; up{job}; up{,}; {}; {a=""}
      up{__name__="a"}; up{a=~"("}; "abc; `abc; "\q"; (up; up up; up +; * 2; up $; up 5; up "a"
      up[5m; up[0s]; up[1m1h]; (up)[5m]; rate(up[1m])[5m]; 1[5m:]; up[1m][5m:]
      up offset 1m [5m]; up offset 1m offset 1m; sum(up) offset 1m; up offset; up @ 1 @ 2; up @ a
      1 @ 1; up @ Inf; rate(up); rate(); abs(up[1m]); nothing(up); time(1); round(); round(up, 1, 2)
      abs(up,); label_join(up, "a"); label_replace(up, "a", "b", "c", 1); sum(); sum(1); sum(up, up)
      topk(up); topk(up, up); count_values(1, up); sum by job (up); sum by (a b) (up); sum by (1) (up)
      sum by (a); up by (a); 1 > 2; up + bool up; 1 and up; up[1m] + 1; 1 + "a"; -up[1m]; up = 1
      1 + on (a) up; up and on (a) group_left up; up * on (a) group_left (a) up; sum(up up)
      latency_bucket + on (job) info; vector(1) + on () info; info + on () group_right vector(1)
      label_replace(info, "a", "", "", "("); label_replace(info, "-", "", "", ""); topk(NaN, info)
      label_join(info, "", ""); count_values("a-b", info); holt_winters(info[5m], 1, 0.5)
      holt_winters(info[5m], 0.5, 0); rate({job="api"}[9m]); {job="api"} * on (job) group_left info
      """#
    try compare(queries) { $0.status != 200 }
    // For these queries, Keelson's message has the full token, the expected token or the exact
    // column.
    let reworded = ["1x", "up[5m:1m:1m]", "up)", ""].map { PrometheusAPIRequest.instant($0) }
    try PrometheusComparison.rounded.run(reworded, over: SyntheticSeries.service(seed: 1))
  }

  @Test func `parameter handling and list endpoints match Prometheus`() throws {
    func range(_ start: String, _ end: String, _ step: String, query: String = "info")
      -> PrometheusAPIRequest
    {
      PrometheusAPIRequest(
        "query_range", ["query": query, "start": start, "end": end, "step": step])
    }
    let requests = [
      PrometheusAPIRequest("query", ["query": "time()", "time": "2024-03-01T01:00:00.25+01:00"]),
      PrometheusAPIRequest("query", ["query": "vector(1)", "time": "-1.5"]),
      PrometheusAPIRequest("query", ["query": "1", "time": "noon"]), .instant("up +\n  + *"),
      range("2024-02-29T23:50:00Z", "2024-03-01T00:00:00Z", "2m30s"), range("", "1", "1"),
      range("2", "1", "1"), range("1", "2", "0"), range("1", "2", "x"), range("0", "11001", "1"),
      range("0", "11000", "1"), range("1", "2", "1", query: "info[1m]"),
      range("1", "2", "0.25", query: "1"),
      PrometheusAPIRequest("labels"), PrometheusAPIRequest("labels", ["match[]": "info"]),
      PrometheusAPIRequest("labels", ["end": "1"]),
      PrometheusAPIRequest("label/__name__/values"), PrometheusAPIRequest("label/none/values"),
      PrometheusAPIRequest("label/zone/values", ["match[]": "{job='db'}"]),
      PrometheusAPIRequest("series"),
      PrometheusAPIRequest("series", ["match[]": "info", "match[]": "{job='db'}"]),
      PrometheusAPIRequest("series", ["match[]": "{a=''}"]),
      PrometheusAPIRequest("series", ["match[]": "info[1m]"]),
      PrometheusAPIRequest("query_exemplars", ["query": "info"]),
    ]
    try PrometheusComparison.exact.run(requests, over: SyntheticSeries.service(seed: 1))
  }

  /// Compares the results of `queries`, which are separated by semicolons or newlines.
  private func compare(_ queries: String, expecting isExpected: (PrometheusAPIResponse) -> Bool)
    throws
  {
    let requests = queries.split(separator: /; |\n/).map {
      PrometheusAPIRequest.instant(String($0))
    }
    let responses = try PrometheusComparison.exact.run(
      requests, over: SyntheticSeries.service(seed: 1))
    for (question, response) in zip(requests, responses) {
      #expect(isExpected(response), "\(question)")
    }
  }

  /// Prints statistics and checks that enough responses have data, because empty responses match
  /// trivially.
  private func report(
    _ responses: [PrometheusAPIResponse], of queries: Int, minDataFraction: Double
  ) {
    let (withData, failed) = (
      responses.count(where: \.hasData), responses.count { $0.status != 200 }
    )
    print("\(queries) queries, \(responses.count) answers: \(withData) with data, \(failed) errors")
    #expect(Double(withData) >= minDataFraction * Double(responses.count))
  }
}
