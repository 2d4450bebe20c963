import Base
import PromQL

/// Generates 40 minutes of samples from a seed, around the midnight at the end of a leap day.
struct SyntheticSeries {
  private(set) var all: [TimeSeries] = []
  private var random: PRNG

  private static let startSeconds: Int64 = 1_709_250_000
  static let names = ["requests_total", "errors_total", "temperature", "level", "odd", "info"]

  enum Shape {
    /// An increasing value that occasionally resets to zero.
    case counter(scale: Double = 10)
    case gauge(scale: Double)
    case oneOf([Double])
  }

  init(seed: UInt64) {
    random = PRNG(seed: seed)
  }

  /// Formats seconds since the first sample as an API timestamp.
  static func time(_ seconds: Double) -> String { String(Double(startSeconds) + seconds) }

  /// Generates the series of a small service, with gaps, ended series, counter resets and
  /// non-finite values.
  static func service(seed: UInt64) -> [TimeSeries] {
    var generator = SyntheticSeries(seed: seed)
    for (job, host, zone) in [
      ("api", "a", "east"), ("api", "b", "west"), ("db", "a", ""), ("db", "c", "east"),
    ] {
      let labels = ["job": job, "instance": "\(host):80", "zone": zone]
      generator.add("requests_total", labels, .counter(), hasGaps: true)
      generator.add("errors_total", labels, .counter(), hasGaps: true)
      generator.add("temperature", labels, .gauge(scale: job == "db" ? -1 : 40), hasGaps: true)
      generator.add("level", labels, .oneOf([0, 1, 1, 2, 3]), hasGaps: true)
      generator.add(
        "odd", labels, .oneOf([0, 1, -2.5, 0.25, 7, .nan, .infinity, -.infinity]), hasGaps: true)
    }
    for job in ["api", "db"] {
      generator.add("info", ["job": job, "version": "\(job)-1.2"], .oneOf([1]))
      for bound in ["0.1", "1", "2.5", "10", "+Inf"] {
        generator.add(
          "latency_bucket", ["job": job, "le": bound], .counter(), hasGaps: job == "db")
      }
    }
    return generator.all
  }

  /// Adds a series. Half of the series are scraped at exact seconds, so that samples fall on window
  /// boundaries.
  mutating func add(
    _ name: String, _ labels: [String: String], _ shape: Shape, hasGaps: Bool = false
  ) {
    let jitter = random.pick([1, 2000])
    var samples: [Sample] = []
    var (value, missing) = (0.0, 0)
    for second in stride(from: Self.startSeconds, through: Self.startSeconds + 2400, by: 30) {
      let time = second * 1000 + Int64(random.randomBelow(jitter))
      value = next(shape, after: value)
      if missing > 0 {
        missing -= 1
      } else if hasGaps, random.randomBool(Probability(1, in: 30)) {
        missing = random.randomBelow(16)
        if random.randomBool(Probability(1, in: 2)) {
          samples.append(Sample(time: time, value: Sample.staleMarker))
        }
      } else {
        samples.append(Sample(time: time, value: value))
      }
    }
    let pairs = labels.map { ($0, $1) } + [(Labels.metricName, name)]
    all.append(TimeSeries(labels: Labels(pairs), samples: samples))
  }

  private mutating func next(_ shape: Shape, after value: Double) -> Double {
    let fraction = Double(random.randomBelow(1_000_000_000) as Int) / 1e9
    return switch shape {
    case .counter(let scale):
      (random.randomBool(Probability(1, in: 40)) ? 0 : value) + scale * fraction
    case .gauge(let scale): scale * fraction
    case .oneOf(let values): random.pick(values)
    }
  }
}

extension PRNG {
  mutating func pick<Element>(_ options: [Element]) -> Element {
    options[randomBelow(options.count)]
  }
}
