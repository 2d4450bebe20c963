public import Base

/// The times of a successful `CertificateSync`. `keelson up` passes them to the supervisor that it
/// starts, which then need not parse all certificates again.
public struct CompletedCertificateSync: Equatable, Sendable {
  public var time: WallTime
  /// The time of the next renewal or rotation step.
  public var nextDue = WallTime(milliseconds: .max)

  /// The longest time between syncs, because `keelson certs` may have advanced a rotation, or a
  /// file may have been removed.
  private static let idleTimeMax = Duration.seconds(3600)
  private static let idleTimeMin = Duration.seconds(1)

  /// The wall clock period during which the certificate files do not need to be checked.
  public var idlePeriod: Range<WallTime> {
    let end = min(nextDue, time.later(by: Self.idleTimeMax))
    return time..<max(time.later(by: Self.idleTimeMin), end)
  }

}

/// The flags of `keelson supervise`.
extension CompletedCertificateSync {
  private static let timeFlag = "certificates-synced"
  private static let dueFlag = "certificates-due"

  public static func declareFlags(in flags: inout FlagSet) {
    flags.declare(timeFlag, .integer, help: "Unix time in ms of the last certificate check")
    flags.declare(dueFlag, .integer, help: "Unix time in ms of the next certificate renewal")
  }

  /// Returns nil unless both flags are given.
  public init?(_ values: FlagValues) {
    guard values.isGiven(Self.timeFlag), values.isGiven(Self.dueFlag) else { return nil }
    self.init(
      time: WallTime(milliseconds: values.integer(Self.timeFlag)),
      nextDue: WallTime(milliseconds: values.integer(Self.dueFlag)))
  }

  public var arguments: [String] {
    ["--\(Self.timeFlag)=\(time.milliseconds)", "--\(Self.dueFlag)=\(nextDue.milliseconds)"]
  }
}
