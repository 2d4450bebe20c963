extension AlarmType {
  /// The name of the alarm in etcd's messages and metrics.
  public var name: String {
    switch self {
    case .none: "NONE"
    case .nospace: "NOSPACE"
    case .corrupt: "CORRUPT"
    case .unrecognized(let number): String(number)
    }
  }
}
