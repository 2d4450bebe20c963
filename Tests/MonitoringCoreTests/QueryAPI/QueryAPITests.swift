import Base
import MonitoringCore
import PromQL
import Testing

/// `PrometheusTests` cover the responses that Prometheus 2.42 can give for historical samples.
@Suite struct `The query API` {
  private let source = [
    TimeSeries(labels: ["__name__": "a", "b": "\"\n"], samples: [Sample(time: 5, value: 1.5)]),
    TimeSeries(
      labels: ["__name__": "a", "c.d_e": "f"], samples: [Sample(time: 5, value: Sample.staleMarker)]
    ),
  ]

  private func text(_ path: String, _ parameters: (String, String)...) -> String? {
    QueryAPI.handle(path: path, parameters: parameters, now: 9, source: source)?.body.text
  }

  @Test func `federation returns the latest samples that are not stale`() {
    #expect(
      text("/federate", ("match[]", "a")) == "# TYPE a untyped\n"
        + #"a{b="\"\n",instance=""} 1.5 5"# + "\n")
  }

  @Test func `the API accepts the limits and escaped names of Prometheus 3`() {
    #expect(
      text("/api/v1/labels", ("limit", "2")) == #"{"status":"success","data":["__name__","b"]}"#)
    #expect(text("/api/v1/label/U__c_2e_d__e/values") == #"{"status":"success","data":["f"]}"#)
  }

  @Test(arguments: ["NaN", "Inf", "1e300", "-9223372036854775808"])
  func `the API rejects a non-finite or out-of-range time`(time: String) {
    #expect(text("/api/v1/query", ("query", "a"), ("time", time))?.contains("bad_data") == true)
  }

  @Test func `the API returns nil for a path that it does not serve`() {
    #expect(text("/api/v1/targets") == nil)
  }
}
