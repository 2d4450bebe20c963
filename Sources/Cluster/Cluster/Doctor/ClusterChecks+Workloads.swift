import AddOnBundles
import Base
import ClusterCore
import CommandKit
import JSON
import ObjectRules
import Objects
import ReconcilerKit
import Registry
import StoreClient

/// The items of the production checklist that concern the objects in the cluster.
extension ClusterChecks {
  private static let kinds: [Kind] = [
    .namespace, .pod, .deployment, .statefulSet, .networkPolicy, .resourceQuota, .limitRange,
    .podDisruptionBudget, IngressClasses.kind,
  ]

  func checkWorkloads() async throws {
    var view = ClusterView()
    let receivers = try await store.withStore {
      for kind in Self.kinds {
        for object in try await $0.objects.list(kind, in: nil).objects { _ = view.put(object) }
      }
      let prefix: Bytes = "/registry/monitoring.coreos.com/alertmanagerconfigs/"
      return try await $0.objects.list(prefix, skipsUnreadable: true).objects.count
    }
    let inUse = view.objects(.namespace).filter {
      !Self.isSystemNamespace($0.meta) && view.count(of: .pod, in: $0.meta.name) > 0
    }
    let names = inUse.map(\.meta.name)
    await report.run("pod security") { checkPodSecurity(inUse, view) }
    await report.run("namespaces") { checkPolicies(names, view) }
    await report.run("disruptions") { checkDisruptionBudgets(names, view) }
    await report.run("ingress") { checkIngressClasses(view) }
    await report.run("monitoring") { checkAlerts(view, receivers: receivers) }
  }

  /// The namespaces `marathon` and `mesos` belong to add-ons, but run their users' tasks.
  private static func isSystemNamespace(_ meta: ObjectMeta) -> Bool {
    meta.name == DefaultPodSecurity.key.name
      || meta.labels[AddOn.label] != nil && !["marathon", "mesos"].contains(meta.name)
  }

  private func checkPodSecurity(_ namespaces: [StoredObject], _ view: ClusterView) {
    let command = "kubectl label --overwrite namespace"
    report.expect(
      DefaultPodSecurity.restrictsPods(in: view), "new namespaces enforce a Pod Security level",
      else: "a new namespace allows privileged pods",
      fix: "run '\(command) kube-system \(DefaultPodSecurity.label)=baseline'")
    let label = DefaultPodSecurity.enforceLabel
    for namespace in namespaces where namespace.enforcedPodSecurityLevel(in: view) == nil {
      // A namespace with the label was deliberately exempted by an administrator, so it causes only
      // a warning.
      report.problem(
        "the namespace \(namespace.meta.name) allows privileged pods",
        fix: "run '\(command) \(namespace.meta.name) \(label)=baseline'",
        isFailure: namespace.meta.labels[label] == nil)
    }
  }

  private func checkPolicies(_ namespaces: [String], _ view: ClusterView) {
    for kind in [Kind.networkPolicy, .resourceQuota, .limitRange] {
      let lacking = namespaces.filter { view.count(of: kind, in: $0) == 0 }
      report.expect(
        lacking.isEmpty, "each namespace with pods has a \(kind.name)",
        else: "no \(kind.name) in \(Self.abbreviatedList(lacking))",
        fix: "create only the \(kind.name) of the manifest in 'keelson help teams' there")
    }
  }

  private func checkIngressClasses(_ view: ClusterView) {
    let fix = "label the nodes, and run 'keelson up --ingress \(IngressClasses.example)'"
    for object in view.objects(IngressClasses.kind) {
      if let warning = IngressClasses.warning(for: object.json) { report.warn(warning, fix: fix) }
    }
  }

  private func checkDisruptionBudgets(_ namespaces: [String], _ view: ClusterView) {
    let unprotected = namespaces.flatMap { namespace -> [String] in
      let selectors = view.objects(.podDisruptionBudget, in: namespace).compactMap {
        try? LabelSelector(json: $0.json["spec"]?["selector"])
      }
      let workloads = [Kind.deployment, .statefulSet].flatMap { view.objects($0, in: namespace) }
      return workloads.filter { workload in
        let spec = workload.json["spec"]
        let labels = ObjectMeta(of: spec?["template"]?.object ?? JSONObject()).labels
        return spec?["replicas"]?.int64 ?? 1 > 1 && !selectors.contains { $0.matches(labels) }
      }.map { "\(namespace)/\($0.meta.name)" }
    }
    if unprotected.isEmpty {
      return report.pass("each replicated workload has a PodDisruptionBudget")
    }
    report.warn(
      "no PodDisruptionBudget for \(Self.abbreviatedList(unprotected))",
      fix: "run 'kubectl -n NAMESPACE create pdb NAME --selector LABELS --max-unavailable 1'")
  }

  /// Checks that alerts are routed. A disabled add-on is only a warning, because the cluster may
  /// have its own Prometheus.
  private func checkAlerts(_ view: ClusterView, receivers: Int) {
    guard view.objects(.namespace).contains(where: { $0.meta.labels[AddOn.label] == "monitoring" })
    else {
      return report.warn(
        "the monitoring add-on is not enabled",
        fix: "use your own Prometheus, or run 'keelson addon enable monitoring'")
    }
    report.expect(
      receivers > 0, "an AlertmanagerConfig routes alerts", else: "alerts are sent nowhere",
      fix: "create an AlertmanagerConfig; see 'keelson help alerts'")
  }

  private static func abbreviatedList(_ names: [String]) -> String {
    names.prefix(10).joined(separator: ", ")
      + (names.count > 10 ? " and \(names.count - 10) more" : "")
  }
}
