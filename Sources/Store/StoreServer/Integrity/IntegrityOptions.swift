import Base
import StoreServerCore

/// The flags for corruption checks and for recovery from damage.
struct IntegrityOptions: Equatable, Sendable {
  /// The time between hash comparisons. Zero selects the default; the check cannot be disabled.
  let checkPeriod: Duration
  let requiresInitialCheck: Bool
  /// `--discard-log-from`. It has no effect on damage at any other position.
  let discardedLogPosition: String
  /// The names in `--feature-gates` that have no effect.
  let ignoredFeatureGates: [String]

  private static let periodFlags = [
    "corrupt-check-time", "experimental-corrupt-check-time", "compact-hash-check-time",
    "experimental-compact-hash-check-time",
  ]

  static func declareFlags(_ flags: inout FlagSet) {
    for name in periodFlags {
      flags.declare(
        name, .duration, default: "0s",
        help: "interval between corruption checks, which compare data hashes with the other "
          + "members; the checks cannot be disabled, and 0s means every 5 minutes")
    }
    flags.declare(
      "experimental-initial-corrupt-check", .boolean,
      help: "check for corruption before serving clients, by comparing data hashes with the "
        + "other members")
    flags.declare(
      "experimental-compact-hash-check-enabled", .boolean,
      help: "accepted for etcd compatibility; periodic corruption checks are always enabled")
    flags.declare(
      "feature-gates", .text,
      help: "comma-separated etcd feature gates (NAME=true or NAME=false); only "
        + "InitialCorruptCheck has an effect, and periodic corruption checks are always enabled")
    flags.declare(
      "discard-log-from", .text,
      help: "discard a damaged write-ahead log from this position (FILE:OFFSET, as shown in the "
        + "startup error); all later writes are lost")
  }

  init(_ values: FlagValues) {
    checkPeriod =
      Self.periodFlags.map { values.duration($0) }.filter { $0 > .zero }.min()
      ?? MemberLimits().hashCheckPeriod
    discardedLogPosition = values.text("discard-log-from")
    var isInitial = values.boolean("experimental-initial-corrupt-check")
    var ignored: [String] = []
    for gate in values.text("feature-gates").filter({ $0 != " " }).split(byte: ",") {
      let parts = String(gate).split(byte: "=").map { String($0) }
      if parts.first == "InitialCorruptCheck" {
        isInitial = !["false", "f", "0"].contains(parts[parts.count - 1].lowercased())
      } else if let name = parts.first, name != "CompactHashCheck" {
        ignored.append(name)
      }
    }
    (requiresInitialCheck, ignoredFeatureGates) = (isInitial, ignored)
  }
}
