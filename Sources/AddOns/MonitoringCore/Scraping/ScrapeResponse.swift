public import Base
import Deflate
public import HTTP

/// A target's response to a scrape.
public struct ScrapeResponse: Sendable {
  let body: Bytes
  let isOpenMetrics: Bool

  public static let acceptedTypes: Bytes =
    "application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5,*/*;q=0.1"
  private static let bytesMax = 16 << 20

  public init(_ body: Bytes, isOpenMetrics: Bool = false) {
    self.body = body
    self.isOpenMetrics = isOpenMetrics
  }

  /// Throws unless the status is 200. Some targets compress the response although that was not
  /// requested.
  public init(status: StatusCode, fields: HeaderFields, body: Bytes) throws(ScrapeFailure) {
    guard status == .ok else { throw .status(status, location: fields["location"]?.text) }
    isOpenMetrics = fields["content-type"]?.hasPrefix("application/openmetrics-text") == true
    do {
      let isCompressed = fields["content-encoding"] == "gzip"
      self.body = isCompressed ? try Inflater.inflate(body, .gzip, bytesMax: Self.bytesMax) : body
    } catch {
      throw .requestFailed(reason: "cannot decompress the gzip response: \(error)")
    }
  }
}

/// The reason why a scrape has failed.
public enum ScrapeFailure: Error, Equatable, Sendable, CustomStringConvertible {
  case requestFailed(reason: String)
  case status(StatusCode, location: String?)
  case syntax(ExpositionSyntaxError, line: Int)
  case tooManySamples(limit: Int)
  /// The samples of the series that fit are still stored.
  case tooManySeries(limit: Int)

  public var description: String {
    switch self {
    case .requestFailed(let reason): reason
    case .status(let status, nil): "server returned HTTP status \(status.rawValue) \(status.reason)"
    case .status(_, let location?): "redirects are not supported; scrape \(location) directly"
    case .syntax(let problem, let line): "invalid metrics at line \(line): \(problem.rawValue)"
    case .tooManySamples(let limit):
      "sample limit exceeded: the target returned more than \(limit) samples"
    case .tooManySeries(let limit):
      "reached the max-series limit (\(limit) series, or \(limit) KiB of labels in total), "
        + "or this namespace's share of it; new series are dropped"
    }
  }
}
