public import Base

/// A deliberate bug in the lifecycle plans, which the simulator must find.
public enum LifecycleBug: String, PlantableBug {
  case joinSavesPlanFirst = "join-saves-plan-first"
  case joinReplacesSecret = "join-replaces-secret"
  case removalDeletesRecordFirst = "removal-deletes-record-first"
  case resetIgnoresData = "reset-ignores-data"
  case retirementSkipsCopies = "retirement-skips-copies"
  case rotationIgnoresHosts = "rotation-ignores-hosts"
  case upgradeSkipsMemberCheck = "upgrade-skips-member-check"
  case restoreRepeatsInstallation = "restore-repeats-installation"
  case restoreKeepsOldServers = "restore-keeps-old-servers"
  case restoreStopsServingCluster = "restore-stops-serving-cluster"
}
