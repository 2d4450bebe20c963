import Base
import KeelsonReconcilerCore

/// The findings about the processes that users start: built-in sidecars and custom reconcilers.
extension ClusterHealth {
  mutating func checkSidecars() {
    for sidecar in snapshot.failedSidecars {
      add(
        sidecar.finding, subject: sidecar.name,
        "the sidecar \(sidecar.name) is \(sidecar.state.rawValue)",
        fix: sidecar.state == .unknown
          ? "its keys in the store could not be read; run 'keelson status' again"
          : (sidecar.state == .notResponding ? "stop it, then " : "")
            + "run 'keelson \(sidecar.command)', or remove all sidecars with "
            + (isSingleHost ? "'keelson store down'" : "'keelson down' and 'keelson up'"))
    }
  }

  mutating func checkReconcilers() {
    guard let reconcilers = snapshot.reconcilers else {
      return add(
        .notChecked, severity: .info, "the custom reconcilers could not be read",
        fix: "run 'keelson store reconcilers'")
    }
    for state in reconcilers {
      let name = "the reconciler of \(state.actual)"
      if let reason = state.stopReason {
        add(.reconcilerDown, subject: state.actual, "\(name) has stopped", fix: reason)
      } else if state.phase == .notRunning {
        add(
          .reconcilerDown, subject: state.actual,
          "\(name) is not running, so changes under \(state.keys?.desired.text ?? "its prefix") "
            + "are not applied",
          fix: "start it again\nif you no longer need it, run: keelson store del --prefix "
            + state.statePrefix.shellWord)
      } else if let summary = state.failureSummary {
        add(
          .reconcilerFailing, subject: state.actual, "\(name) \(summary)",
          fix: "correct the keys or the program; 'keelson store reconcilers' and the reconciler's "
            + "log have the details")
      }
    }
  }
}
