import Base
import PromQL
import Testing

/// `PrometheusTests` compares query semantics with Prometheus. This suite covers everything else.
@Suite struct `A query` {
  /// A counter that increases by one each second for a day.
  private let day = [
    TimeSeries(
      labels: ["__name__": "a.b", "c.d": "e"],
      samples: (0...86_400).map { Sample(time: $0 * 1000, value: Double($0)) })
  ]

  private func values(_ text: String, limits: QueryLimits = QueryLimits()) throws -> [Double] {
    try Query(text).evaluate(in: 80_000_000...81_000_000, step: 1000, over: day, limits: limits)
      .flatMap(\.samples).map(\.value)
  }

  @Test func `a query may use Prometheus 3 syntax`() throws {
    #expect(try values(#"sum by ("c.d") (rate({"a.b", "c.d"="e"}[90] offset 5)) * 1m"#).first == 60)
  }

  @Test func `predict_linear uses a window pinned with @ at every step`() throws {
    let predicted = try values("round(predict_linear({'a.b'}[10m] @ start(), 5))")
    #expect(predicted == (80_005...81_005).map(Double.init))
  }

  @Test func `the cost of rate depends on the number of samples, not on the window size`() throws {
    var limits = QueryLimits()
    limits.workMax = 400_000
    #expect(try values("rate({'a.b'}[20h])", limits: limits).count == 1001)
    #expect(throws: QueryEvaluationError.tooMuchWork) {
      try values("quantile_over_time(0.5, {'a.b'}[20h])", limits: limits)
    }
    let doubled = (0..<60).reduce("{'a.b'}") { inner, _ in
      "label_join(\(inner), 'x', '-', 'x', 'x')"
    }
    #expect(throws: QueryEvaluationError.tooMuchWork) { try values(doubled, limits: limits) }
  }

  @Test func `a query is rejected before it holds too many samples`() {
    #expect(throws: QueryEvaluationError.tooManySamples(limit: 20_000_000)) {
      try values("max_over_time(vector(1)[200y:1ms])")
    }
  }

  @Test(arguments: [("(", ")"), ("-", ""), ("", "+1"), ("1^", ""), ("abs(", ")"), ("sum(", ")")])
  func `expressions can be nested up to a limit`(prefix: String, suffix: String) throws {
    func nested(_ depth: Int) -> String {
      String(repeating: prefix, count: depth) + "vector(1)"
        + String(repeating: suffix, count: depth)
    }
    #expect(try values(nested(198)).count == 1001)
    let error = #expect(throws: ParseError.self) { try Query(nested(10_000)) }
    #expect(error?.message == "expression is nested more than 200 levels deep")
  }

  @Test func `a mutated query never traps`() {
    let originals = [
      "topk ( 2 , rate ( a { b =~ 'c' } [ 5m ] offset 1m ) ) by ( b )",
      "quantile_over_time ( 0.5 , ( a @ 1 ^ 2 ) [ 5m : 1m ] @ 3 ) > bool on ( b ) group_left a",
      "year ( round ( a * 2 , 3 ) ) or histogram_quantile ( 1 , count_values ( 'le' , a / 1 ) )",
    ].map { $0.split(separator: " ") }
    let odd = #"NaN Inf -1 0 1e12 1e308 9e18 292y 999y 1ms é " '\u12' '\ # . 0x"#.split(
      separator: " ")
    let words = originals.joined() + odd + odd
    let source = [
      TimeSeries(labels: ["__name__": "a", "b": "c"], samples: Array(day[0].samples[..<9]))
    ]
    var (random, limits, evaluated) = (PRNG(seed: 1), QueryLimits(), 0)
    limits.samplesMax = 10_000
    for round in 0..<10_000 {
      var text = originals[round % originals.count]
      for _ in 0...round % 2 {
        text[random.randomBelow(text.count)] = words[random.randomBelow(words.count)]
      }
      let query = try? Query(text.joined(separator: " "))
      if (try? query?.evaluate(at: 70_000, over: source, limits: limits)) != nil { evaluated += 1 }
    }
    #expect(evaluated > 300)
  }

  @Test func `formatted numbers parse back to the same value`() {
    var random = PRNG(seed: 1)
    for number in (0..<200).map({ _ in Double(bitPattern: random.next()) }) where !number.isNaN {
      let texts = [
        GoFloat.formatFixed(number), GoFloat.formatGeneral(number),
        GoFloat.formatScientific(number, precision: 16),
      ]
      #expect(texts.allSatisfy { Double($0) == number })
    }
  }
}
