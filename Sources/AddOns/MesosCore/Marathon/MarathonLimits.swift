/// The bounds that `keelson help marathon` states.
enum MarathonLimits {
  static let appsMax = 2000
  static let groupsMax = 4000
  static let instancesMax = 10_000
  static let portsMax = 100
  static let dependenciesMax = 200
  static let idBytesMax = 253
  /// A deployment is one object, and the store takes 1.5 MiB.
  static let deploymentBytesMax = 1 << 20
  /// Every version from so many deployments back can be restored.
  static let deploymentsRetained = 1000
  static let invalidFieldsMax = 50
}
