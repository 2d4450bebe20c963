/// The times and bounds of the add-on `offers`. Its page of the manual states them.
enum OfferLimits {
  /// A node ends a reservation after this time, whether or not the add-on runs.
  static let reservationSeconds: Int64 = 30
  /// The reservation's last second is kept for making the pods of an offer that is accepted late.
  static let offerSeconds = reservationSeconds - 1
  /// A task is lost if the scheduler has not bound its pod within this time.
  static let placementSeconds: Int64 = 30
  static let heartbeatSeconds: Int64 = 15
  /// An update is sent again at this interval until it is acknowledged.
  static let resendSeconds: Int64 = 10
  /// A call is answered with 503 if its writes take longer than this.
  static let replySeconds: Int64 = 20
  /// After the add-on's own restart, a framework has at least this long to subscribe again.
  static let recoverySeconds: Int64 = 600
  /// Longer filters and failover timeouts are cut to a year.
  static let secondsMax: Int64 = 365 * 86_400

  static let offerMin = Resources(cpuMilli: 10, memoryBytes: 32 << 20)
  /// Amounts that come from outside are at most this, so that their sums cannot overflow.
  static let amountMax: Int64 = 1 << 45
  static let frameworksMax = 200
  /// A framework may have this many tasks, with those whose end it has not acknowledged.
  static let tasksMax = 10_000
  static let nameBytesMax = 255
}
