import Base

/// Generates queries over `SyntheticSeries.service` from a seed, covering all operators,
/// aggregations and functions.
///
/// The order in which Prometheus sums series and breaks ties varies between runs. Operations that
/// amplify a last-bit difference, such as `floor` or `==`, therefore get only exact operands, which
/// are bit-identical in every run.
final class QueryGenerator {
  private var random: PRNG

  private typealias Production = () -> String

  init(seed: UInt64) {
    random = PRNG(seed: seed)
  }

  /// Returns an instant request and a range request for one generated query.
  func requests() -> [PrometheusAPIRequest] {
    let depth = random.pick([1, 2, 2, 3, 3, 4])
    let query =
      random.randomBool(Probability(1, in: 20)) ? scalar(depth) : vector(depth, isExact: false)
    let time = Double(15 * random.randomBelow(160) as Int) + random.pick([0, 0, 0.001, 7.25])
    let step = random.pick([15, 60, 97.5, 150])
    return [.instant(query, at: time), .range(query, from: time - 10 * step, step: step)]
  }

  private func vector(_ depth: Int, isExact: Bool = true) -> String {
    guard depth > 0 else { return selector() + timeModifiers() }
    let childDepth = depth - 1
    if !isExact, random.randomBool(Probability(1, in: 2)) { return inexactVector(childDepth) }
    return choose(
      { self.operation(childDepth) }, { self.operation(childDepth) }, { self.call(childDepth) },
      { self.windowCall(childDepth) }, { self.aggregation(childDepth) },
      { self.relabeled(childDepth, isExact: isExact) })
  }

  private func inexactVector(_ depth: Int) -> String {
    let elementary = "exp ln log2 log10 sin cos tan asin acos atan sinh cosh tanh asinh acosh atanh"
    return choose(
      { [self] in "\(randomWord("sum avg")) \(grouping()) (\(vector(depth, isExact: false)))" },
      { [self] in "\(randomWord("sum avg stddev stdvar"))(\(vector(depth))) \(grouping())" },
      { [self] in "\(randomWord(elementary))(\(vector(depth)))" },
      { [self] in "(\(vector(depth))) \(randomWord("^ atan2")) \(scalar(depth))" },
      { [self] in "\(randomWord("avg stddev stdvar"))_over_time(\(range(depth)))" },
      { [self] in
        "(\(inexactVector(depth / 2))) \(randomWord("+ - *")) \(matching()) (\(vector(depth)))"
      })
  }

  private func operation(_ depth: Int) -> String {
    let sign = random.pick([
      randomWord("+ - * / %"), randomWord("== != < <= > >=") + random.pick(["", " bool", " bool"]),
    ])
    let left = "(\(vector(depth)))"
    return choose(
      { [self] in "\(left) \(sign) \(scalar(depth))" },
      { [self] in "\(scalar(depth)) \(sign) -\(left)" },
      { [self] in "\(left) \(sign) \(matching()) (\(vector(depth)))" },
      { [self] in "\(left) \(sign) level \(randomWord("+ * > or unless")) temperature / 2" },
      { "\(left) \(sign) on (job) group_left (version) info" },
      { [self] in
        "max by (job) (\(vector(depth))) \(sign) ignoring (instance, zone) group_right () \(left)"
      },
      { [self] in "\(left) \(randomWord("and or unless")) \(matching()) (\(vector(depth)))" })
  }

  private func call(_ depth: Int) -> String {
    let dates = "year month day_of_month day_of_week day_of_year days_in_month hour minute"
    return choose(
      { [self] in "\(randomWord("abs ceil floor sgn sqrt deg rad round"))(\(vector(depth)))" },
      { [self] in "\(randomWord("round clamp_min clamp_max"))(\(vector(depth)), \(scalar(depth)))"
      },
      { [self] in "clamp(\(vector(depth)), \(randomWord("-1 0 2")), \(scalar(depth)))" },
      { [self] in "\(randomWord(dates))(\(random.pick(["", "temperature * 1e8"])))" },
      { [self] in "absent(\(vector(depth)) unless level > 0)" },
      { [self] in
        // In `timestamp`, Prometheus 2.42 ignores the offset of a selector that also has `@`.
        "timestamp(\(vector(depth).replacing(/@ \S+ offset/, with: "offset")))"
      },
      { [self] in "vector(\(scalar(depth)))" },
      { [self] in
        let buckets = random.pick(["latency_bucket", "max by (le) (rate(latency_bucket[5m]))"])
        return "histogram_quantile(\(fraction()), \(buckets))"
      })
  }

  private func windowCall(_ depth: Int) -> String {
    let range = range(depth)
    // In `predict_linear`, Prometheus 2.42 moves a window with `@` away from its samples.
    let moving = range.contains("@") ? "temperature[5m]" : range
    return random.pick([
      "\(randomWord("rate increase delta"))(\(range))",
      "\(randomWord("irate idelta resets changes deriv"))(\(range))",
      "\(randomWord("sum min max count last present absent"))_over_time(\(range))",
      random.pick([
        "quantile_over_time(\(fraction()), \(range))", "predict_linear(\(moving), 600)",
        "holt_winters(\(range), 0.3, 0.6)",
      ]),
    ])
  }

  private func aggregation(_ depth: Int) -> String {
    let untied = randomWord("temperature rate(requests_total[3m]) -errors_total")
    return choose(
      { [self] in "\(randomWord("min max count group")) \(grouping()) (\(vector(depth)))" },
      { [self] in "quantile \(grouping()) (\(fraction()), \(vector(depth)))" },
      { [self] in "count_values \(grouping()) (\"value\", \(vector(depth)))" },
      { [self] in
        "\(randomWord("topk bottomk")) \(grouping()) (\(randomWord("1 2 3.5 time()%4")), \(untied))"
      }
    )
  }

  private func relabeled(_ depth: Int, isExact: Bool) -> String {
    let (inner, target) = (vector(depth, isExact: isExact), randomWord("host zone job"))
    let (template, pattern) = (
      randomWord("$1 ${1}x$2 $name $0 fixed"), randomWord("(.*):(.*) (?P<name>a).* b (a|b)?.+")
    )
    return random.pick([
      "label_replace(\(inner), '\(target)', '\(template)', 'instance', '\(pattern)')",
      "label_join(\(inner), '\(target)', '-', 'job', 'zone')",
      "\(randomWord("sort sort_desc"))(\(inner))",
    ])
  }

  private func scalar(_ depth: Int) -> String {
    guard depth > 0, random.randomBool(Probability(1, in: 2)) else {
      return randomWord("0 1 1 2 2 3 0.5 -1 10 .25 1e1 0x10 pi() NaN Inf")
    }
    return choose(
      { "(time() % 7)" },
      { [self] in "scalar(\(randomWord("max count abs"))(\(vector(depth - 1))))" },
      { [self] in
        "(\(scalar(depth - 1)) \(randomWord("+ - * / % >bool ==bool")) \(scalar(depth - 1)))"
      })
  }

  private func range(_ depth: Int) -> String {
    let length = randomWord("45s 1m 2m30s 5m 10m")
    guard depth > 0 else { return "\(selector())[\(length)]\(timeModifiers())" }
    return "(\(vector(depth)))[\(length):\(random.pick(["", "30s", "47s"]))]\(timeModifiers())"
  }

  private func selector() -> String {
    let matcher = randomWord(
      "job='api' zone='' zone!='east' instance=~'[ab].*' job!~'a.+' zone=~'|west'")
    let name = random.pick(SyntheticSeries.names)
    return random.pick([name, name, "\(name){\(matcher)}", "{__name__=~'\(name)|info'}"])
  }

  private func timeModifiers() -> String {
    let offset = " offset \(randomWord("30s 5m -1m 1m1s500ms"))"
    let anchor = " @ \(randomWord("start() end() \(SyntheticSeries.time(900))"))"
    return random.randomBool(Probability(3, in: 4))
      ? "" : random.pick([offset, offset, anchor, anchor + offset])
  }

  private func grouping() -> String {
    random.pick([
      "", "by (job)", "by (zone, job)", "by (__name__)", "without (instance)", "without ()",
    ])
  }

  private func matching() -> String {
    random.pick(["", "", "on (job, instance)", "ignoring (zone)", "on (job)"])
  }

  private func fraction() -> String { randomWord("0 0.25 0.5 0.9 0.99 1 -1 2 NaN") }

  private func randomWord(_ options: String) -> String {
    String(random.pick(options.split(separator: " ")))
  }

  private func choose(_ productions: Production...) -> String { random.pick(productions)() }
}
