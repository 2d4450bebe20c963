import Base

/// Makes seeded queries over `MadeUpSeries.service`, of all operators, aggregations and functions.
///
/// Prometheus adds series up in an order that changes from run to run, and breaks ties so. An
/// operation that would turn the last bit into a visible difference, such as `floor` or `==`, is
/// therefore given only exact operands: those that are the same to the bit in each run.
final class QueryGenerator {
  private var random: PRNG

  private typealias Maker = () -> String

  init(seed: UInt64) {
    random = PRNG(seed: seed)
  }

  /// Returns one query, asked at an instant and over a range.
  func questions() -> [Question] {
    let depth = random.pick([1, 2, 2, 3, 3, 4])
    let query = random.chance(Ratio(1, in: 20)) ? scalar(depth) : vector(depth, isExact: false)
    let time = Double(15 * random.below(160) as Int) + random.pick([0, 0, 0.001, 7.25])
    let step = random.pick([15, 60, 97.5, 150])
    return [.instant(query, at: time), .range(query, from: time - 10 * step, step: step)]
  }

  private func vector(_ depth: Int, isExact: Bool = true) -> String {
    guard depth > 0 else { return selector() + timing() }
    let below = depth - 1
    if !isExact, random.chance(Ratio(1, in: 2)) { return rounded(below) }
    return choose(
      { self.operation(below) }, { self.operation(below) }, { self.call(below) },
      { self.windowCall(below) }, { self.aggregation(below) },
      { self.relabeled(below, isExact: isExact) })
  }

  private func rounded(_ depth: Int) -> String {
    let elementary = "exp ln log2 log10 sin cos tan asin acos atan sinh cosh tanh asinh acosh atanh"
    return choose(
      { [self] in "\(word("sum avg")) \(grouping()) (\(vector(depth, isExact: false)))" },
      { [self] in "\(word("sum avg stddev stdvar"))(\(vector(depth))) \(grouping())" },
      { [self] in "\(word(elementary))(\(vector(depth)))" },
      { [self] in "(\(vector(depth))) \(word("^ atan2")) \(scalar(depth))" },
      { [self] in "\(word("avg stddev stdvar"))_over_time(\(range(depth)))" },
      { [self] in "(\(rounded(depth / 2))) \(word("+ - *")) \(matching()) (\(vector(depth)))" })
  }

  private func operation(_ depth: Int) -> String {
    let sign = random.pick([
      word("+ - * / %"), word("== != < <= > >=") + random.pick(["", " bool", " bool"]),
    ])
    let left = "(\(vector(depth)))"
    return choose(
      { [self] in "\(left) \(sign) \(scalar(depth))" },
      { [self] in "\(scalar(depth)) \(sign) -\(left)" },
      { [self] in "\(left) \(sign) \(matching()) (\(vector(depth)))" },
      { [self] in "\(left) \(sign) level \(word("+ * > or unless")) temperature / 2" },
      { "\(left) \(sign) on (job) group_left (version) info" },
      { [self] in
        "max by (job) (\(vector(depth))) \(sign) ignoring (instance, zone) group_right () \(left)"
      },
      { [self] in "\(left) \(word("and or unless")) \(matching()) (\(vector(depth)))" })
  }

  private func call(_ depth: Int) -> String {
    let dates = "year month day_of_month day_of_week day_of_year days_in_month hour minute"
    return choose(
      { [self] in "\(word("abs ceil floor sgn sqrt deg rad round"))(\(vector(depth)))" },
      { [self] in "\(word("round clamp_min clamp_max"))(\(vector(depth)), \(scalar(depth)))" },
      { [self] in "clamp(\(vector(depth)), \(word("-1 0 2")), \(scalar(depth)))" },
      { [self] in "\(word(dates))(\(random.pick(["", "temperature * 1e8"])))" },
      { [self] in "absent(\(vector(depth)) unless level > 0)" },
      { [self] in
        // In `timestamp` Prometheus 2.42 overlooks the offset of a selector that also has `@`.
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
    // In `predict_linear` Prometheus 2.42 lets a window with `@` slide off its samples.
    let moving = range.contains("@") ? "temperature[5m]" : range
    return random.pick([
      "\(word("rate increase delta"))(\(range))",
      "\(word("irate idelta resets changes deriv"))(\(range))",
      "\(word("sum min max count last present absent"))_over_time(\(range))",
      random.pick([
        "quantile_over_time(\(fraction()), \(range))", "predict_linear(\(moving), 600)",
        "holt_winters(\(range), 0.3, 0.6)",
      ]),
    ])
  }

  private func aggregation(_ depth: Int) -> String {
    let untied = word("temperature rate(requests_total[3m]) -errors_total")
    return choose(
      { [self] in "\(word("min max count group")) \(grouping()) (\(vector(depth)))" },
      { [self] in "quantile \(grouping()) (\(fraction()), \(vector(depth)))" },
      { [self] in "count_values \(grouping()) (\"value\", \(vector(depth)))" },
      { [self] in "\(word("topk bottomk")) \(grouping()) (\(word("1 2 3.5 time()%4")), \(untied))" }
    )
  }

  private func relabeled(_ depth: Int, isExact: Bool) -> String {
    let (inner, target) = (vector(depth, isExact: isExact), word("host zone job"))
    let (template, pattern) = (
      word("$1 ${1}x$2 $name $0 fixed"), word("(.*):(.*) (?P<name>a).* b (a|b)?.+")
    )
    return random.pick([
      "label_replace(\(inner), '\(target)', '\(template)', 'instance', '\(pattern)')",
      "label_join(\(inner), '\(target)', '-', 'job', 'zone')",
      "\(word("sort sort_desc"))(\(inner))",
    ])
  }

  private func scalar(_ depth: Int) -> String {
    guard depth > 0, random.chance(Ratio(1, in: 2)) else {
      return word("0 1 1 2 2 3 0.5 -1 10 .25 1e1 0x10 pi() NaN Inf")
    }
    return choose(
      { "(time() % 7)" }, { [self] in "scalar(\(word("max count abs"))(\(vector(depth - 1))))" },
      { [self] in "(\(scalar(depth - 1)) \(word("+ - * / % >bool ==bool")) \(scalar(depth - 1)))" })
  }

  private func range(_ depth: Int) -> String {
    let length = word("45s 1m 2m30s 5m 10m")
    guard depth > 0 else { return "\(selector())[\(length)]\(timing())" }
    return "(\(vector(depth)))[\(length):\(random.pick(["", "30s", "47s"]))]\(timing())"
  }

  private func selector() -> String {
    let matcher = word("job='api' zone='' zone!='east' instance=~'[ab].*' job!~'a.+' zone=~'|west'")
    let name = random.pick(MadeUpSeries.names)
    return random.pick([name, name, "\(name){\(matcher)}", "{__name__=~'\(name)|info'}"])
  }

  private func timing() -> String {
    let offset = " offset \(word("30s 5m -1m 1m1s500ms"))"
    let anchor = " @ \(word("start() end() \(MadeUpSeries.time(900))"))"
    return random.chance(Ratio(3, in: 4))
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

  private func fraction() -> String { word("0 0.25 0.5 0.9 0.99 1 -1 2 NaN") }

  private func word(_ options: String) -> String {
    String(random.pick(options.split(separator: " ")))
  }

  private func choose(_ makers: Maker...) -> String { random.pick(makers)() }
}
