/// The timeouts and limits of the add-on `offers`, which its help page documents.
enum OfferLimits {
  /// The time after which a node terminates a pod that reserves capacity for an offer, whether or
  /// not the add-on is running.
  static let reservationSeconds: Int64 = 30
  /// The lifetime of an offer. It is a second shorter than that of the pod that reserves its
  /// capacity, which leaves time to create the task pods if the offer is accepted late.
  static let offerSeconds = reservationSeconds - 1
  /// A task is lost if the scheduler has not bound its pod within this time.
  static let placementSeconds: Int64 = 30
  static let heartbeatSeconds: Int64 = 15
  /// An update is sent again at this interval until it is acknowledged.
  static let resendSeconds: Int64 = 10
  /// A call fails with 503 if its writes take longer than this.
  static let replySeconds: Int64 = 20
  /// After the add-on's own restart, a framework has at least this long to subscribe again.
  static let recoverySeconds: Int64 = 600
  /// The maximum duration of filters and failover timeouts: one year.
  static let secondsMax: Int64 = 365 * 86_400

  static let offerMin = OfferResources(cpuMilli: 10, memoryBytes: 32 << 20)
  /// The maximum of externally supplied amounts, so that their sums cannot overflow.
  static let amountMax: Int64 = 1 << 45
  static let frameworksMax = 200
  /// The maximum number of tasks of a framework, including terminated tasks that it has not
  /// acknowledged.
  static let tasksMax = 10_000
  static let nameBytesMax = 255
}
