public import Base

/// The options of a request to the kubelet's `/containerLogs` (core/v1 PodLogOptions).
public struct ContainerLogOptions: Equatable, Sendable {
  public var follow = false
  public var previous = false
  /// The maximum number of lines from the end of the log; nil for all.
  public var tailLines: Int?
  public var since: WallTime?
  public var timestamps = false
  public var limitBytes: Int?

  public init() {}

  public struct InvalidParameterError: Error, Equatable, Sendable {
    public let parameter: String
  }

  /// Parses a query without percent-decoding, because API servers send only names, digits and UTC
  /// times. Unknown parameters are ignored.
  public init(query: String, now: WallTime) throws(InvalidParameterError) {
    for pair in query.split(byte: "&") {
      let sides = pair.split(byte: "=", maxSplits: 1, omittingEmptySubsequences: false)
      let name = String(sides[0])
      let value = sides.count > 1 ? String(sides[1]) : ""
      switch name {
      case "follow": follow = try Self.parseBool(name, value)
      case "previous": previous = try Self.parseBool(name, value)
      case "timestamps": timestamps = try Self.parseBool(name, value)
      case "tailLines": tailLines = try Self.parseNonNegativeInt(name, value)
      case "limitBytes": limitBytes = try Self.parseNonNegativeInt(name, value)
      case "sinceSeconds":
        let seconds = Int64(min(try Self.parseNonNegativeInt(name, value), 1 << 40))
        since = WallTime(milliseconds: now.milliseconds - seconds * 1000)
      case "sinceTime":
        guard let time = WallTime(rfc3339: value) else {
          throw InvalidParameterError(parameter: name)
        }
        since = time
      default: break
      }
    }
  }

  private static func parseBool(_ name: String, _ value: String) throws(InvalidParameterError)
    -> Bool
  {
    switch value {
    case "true", "1": return true
    case "false", "0": return false
    default: throw InvalidParameterError(parameter: name)
    }
  }

  private static func parseNonNegativeInt(_ name: String, _ value: String)
    throws(InvalidParameterError) -> Int
  {
    guard let count = Int(value), count >= 0 else { throw InvalidParameterError(parameter: name) }
    return count
  }
}
