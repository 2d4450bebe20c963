import APIServerCore
import Base

/// Reads the parameters that name a point in the history.
extension HistoryReader {
  func integerParameter(_ parameter: String) throws -> Int64? {
    guard let text = request[parameter] else { return nil }
    guard let number = Int64(text), number >= 0 else {
      throw APIStatus.badRequest(
        "\(parameter): expected a number, not \(GoStringFormatting.quoted(text))")
    }
    return number
  }

  /// Returns the revision that was current at the point in time that a parameter specifies. For a
  /// point within a gap, returns the last revision before the gap.
  func revisionParameter(_ parameter: String) throws -> Int64? {
    try resolveRevisionAndGap(parameter)?.revision
  }

  /// Returns the revision at the point in time that a parameter specifies. Throws 410 if the state
  /// at that point is unknown.
  func recordedRevisionParameter(_ parameter: String) throws -> Int64? {
    guard let (revision, gap) = try resolveRevisionAndGap(parameter) else { return nil }
    guard let gap else { return revision }
    throw APIStatus(
      410, "Expired", "the history has a gap at \(request[parameter] ?? ""): \(gap.message)")
  }

  func gaps(after start: Int64, through end: Int64) -> [HistoryGap] {
    gaps.filter { $0.through > start && $0.after < end }
  }

  private func resolveRevisionAndGap(_ parameter: String) throws
    -> (revision: Int64, gap: HistoryGap?)?
  {
    guard let text = request[parameter] else { return nil }
    if let revision = Int64(text), revision >= 0 {
      guard revision <= request.revision else {
        throw APIStatus.badRequest(
          "\(parameter): revision \(revision) does not exist yet; the latest is \(request.revision)"
        )
      }
      return (revision, gaps.first { $0.containsRevision(revision) })
    }
    let time = try parseTime(text, of: parameter)
    if let gap = gaps.first(where: { ($0.after == 0 || $0.start < time) && time < $0.end }) {
      return (gap.after, gap)
    }
    let revision = max(index.revision(at: time), gaps.last { $0.end <= time }?.through ?? 0)
    return (min(revision, request.revision), gaps.first { $0.containsRevision(revision) })
  }

  private func parseTime(_ text: String, of parameter: String) throws -> WallTime {
    if text == "now" { return WallTime(milliseconds: .max) }
    if let age = Duration(textWithDays: text), age >= .zero {
      return WallTime(milliseconds: now.milliseconds - age.milliseconds)
    }
    guard let time = WallTime(rfc3339: text) else {
      throw APIStatus.badRequest(
        "\(parameter): expected a duration such as 90m or 2d, a time such as \(now.rfc3339), "
          + "or a revision, not \(GoStringFormatting.quoted(text))")
    }
    // The client's clock may be a little ahead.
    guard time.milliseconds <= now.milliseconds + 60_000 else {
      throw APIStatus.badRequest("\(parameter): \(text) is in the future; it is now \(now.rfc3339)")
    }
    return time
  }
}

extension Duration {
  /// Reads a Go duration that may start with days, such as `7d` or `1d12h`.
  public init?(textWithDays text: String) {
    guard let (count, rest) = text.split(atFirst: "d") else {
      self.init(goText: text)
      return
    }
    guard let days = UInt16(count) else { return nil }
    self.init(goText: "\(Int(days) * 24)h\(rest)")
  }
}
