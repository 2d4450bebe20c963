import Base
import JSON
import MonitoringCore
import PromQL
import Testing

@Suite struct `Query formatting` {
  @Test func `a formatted query has the same layout as in Prometheus`() throws {
    let written = [
      "SUM(a{c='d',b!~`e`} offset 90s)BY(f)", "(a+b)*-c^2", "(-a)^(b-c)", "a-(b-c)", "up +",
      "(a>bool 1e3)[14d:1m]@5", "a/ignoring(b)group_left c", "{__name__='inf'}",
    ]
    let cephQueries = try CephDashboards().queries.sorted().map { try Query($0).formatted }
    let questions = (written + cephQueries).map {
      PrometheusAPIRequest("format_query", ["query": $0])
    }
    try PrometheusComparison.exact.run(questions, over: SyntheticSeries.service(seed: 1))
  }

  @Test func `formatting does not change the result of a query`() throws {
    let series = SyntheticSeries.service(seed: 1)
    func responseBody(_ query: String) -> String? {
      let request = PrometheusAPIRequest.instant(query)
      return QueryAPI.handle(
        path: request.path, parameters: request.parameters, now: 0, source: series)?.body.text
    }
    for seed: UInt64 in 1...200 {
      let query = QueryGenerator(seed: seed).requests()[0].parameters[0].1
      #expect(responseBody(try Query(query).formatted) == responseBody(query), "\(query)")
    }
  }
}
