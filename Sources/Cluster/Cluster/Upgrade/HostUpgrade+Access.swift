import AddOnBundles
import ClusterCore
import CommandKit
import ObjectRules
import Objects
import ReconcilerKit
import Registry

/// The effects of an upgrade on who can reach workloads and metrics.
extension HostUpgrade {
  private var store: StoreClientFactory { .init(plan: plan, directory: directory, loop: loop) }

  /// Throws if an Ingress has an empty or misspelled restriction, because the running version may
  /// still serve it.
  func requireEffectiveIngressRestrictions() async throws {
    guard plan.roles.contains(.controlPlane), !isForced,
      try outdatedProcesses().contains(where: \.runsOtherProgram)
    else { return }
    // The upgrade's own checks report an unavailable store.
    let errors = try? await store.withStore { store -> [String] in
      var view = ClusterView()
      for object in try await store.objects.list(IngressClasses.kind, in: nil).objects {
        _ = view.put(object)
      }
      return try await store.objects.list(.ingress, in: nil).objects.compactMap { ingress in
        IngressAnnotations(ofServed: ingress.json, in: view)?.ineffectiveRestrictionError.map {
          "ingress/\(ingress.meta.name) -n \(ingress.meta.namespace): \($0)"
        }
      }
    }
    guard let errors, !errors.isEmpty else { return }
    throw CommandError(
      "these Ingresses would return status 503 after the upgrade:\n  "
        + errors.joined(separator: "\n  "),
      advice: "change their annotations, or run 'keelson upgrade apply --force'")
  }

  /// Prints the setting that keeps the monitor open to its existing clients.
  func printOpenMonitor() async {
    guard plan.roles.contains(.controlPlane) else { return }
    let records = try? await store.withStore { try await $0.addOnRecords() }
    let monitor = records?.first { $0.name == "monitoring" && $0.state == .enabled }
    guard monitor?.choices["authentication"] == "none" else { return }
    printOutput(
      "The add-on monitoring keeps the setting authentication=none, so all pods can read all "
        + "metrics.\nAfter the upgrade, give its clients a token, and set authentication=token; "
        + "see 'keelson help monitoring'.")
  }
}
