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
struct WorkloadChecks {
  let store: StoreClientFactory

  private static let kinds: [Kind] = [
    .namespace, .pod, .deployment, .statefulSet, .networkPolicy, .resourceQuota, .limitRange,
    .podDisruptionBudget, IngressClasses.kind,
  ]

  func run(into report: inout DoctorReport) async {
    var (view, receivers) = (ClusterView(), 0)
    var isRead = false
    await report.runCheck("objects") {
      try await store.withStore {
        let access = $0.objects
        for kind in Self.kinds {
          for object in try await access.list(kind, in: nil).objects { _ = view.put(object) }
        }
        let prefix: Bytes = "/registry/monitoring.coreos.com/alertmanagerconfigs/"
        receivers = try await access.list(prefix, skipsUnreadable: true).objects.count
      }
      isRead = true
      return []
    }
    guard isRead else { return }
    let namespaces = view.objects(.namespace).filter { !Self.isSystemNamespace($0.meta) }
    let inUse = namespaces.filter { view.count(of: .pod, in: $0.meta.name) > 0 }
    func namespacesLacking(_ kind: Kind) -> [String] {
      inUse.map(\.meta.name).filter { view.count(of: kind, in: $0) == 0 }
    }
    report.addResults("pod security", checkPodSecurity(inUse, view))
    report.addResults(
      "namespaces",
      [Kind.networkPolicy, .resourceQuota, .limitRange].map {
        .expect(
          namespacesLacking($0).isEmpty, "each namespace with pods has a \($0.name)",
          else: "no \($0.name) in \(Self.abbreviatedList(namespacesLacking($0)))",
          fix: "create only the \($0.name) of the manifest in 'keelson help teams' there")
      })
    report.addResults("disruptions", [checkDisruptionBudgets(inUse, view)])
    report.addResults(
      "ingress",
      view.objects(IngressClasses.kind).compactMap { IngressClasses.warning(for: $0.json) }.map {
        .warning(
          $0, fix: "label the nodes, and run 'keelson up --ingress \(IngressClasses.example)'")
      })
    report.addResults("monitoring", [checkMonitoring(view, receivers: receivers)])
  }

  /// The namespaces `marathon` and `mesos` belong to add-ons, but run their users' tasks.
  private static func isSystemNamespace(_ meta: ObjectMeta) -> Bool {
    meta.name == DefaultPodSecurity.key.name
      || meta.labels[AddOn.label] != nil && !["marathon", "mesos"].contains(meta.name)
  }

  private func checkPodSecurity(_ namespaces: [StoredObject], _ view: ClusterView) -> [CheckResult]
  {
    let unrestricted = namespaces.filter { $0.enforcedPodSecurityLevel(in: view) == nil }
    let label = DefaultPodSecurity.enforceLabel
    return [
      .expect(
        DefaultPodSecurity.restrictsPods(in: view), "new namespaces enforce a Pod Security level",
        else: "a new namespace allows privileged pods",
        fix:
          "run 'kubectl label --overwrite namespace kube-system \(DefaultPodSecurity.label)=baseline'"
      )
    ]
      + unrestricted.map {
        let text = "the namespace \($0.meta.name) allows privileged pods"
        let fix = "run 'kubectl label --overwrite namespace \($0.meta.name) \(label)=baseline'"
        // A namespace with the label was deliberately exempted by an administrator, so it causes
        // only a warning.
        return $0.meta.labels[label] == nil ? .failed(text, fix: fix) : .warning(text, fix: fix)
      }
  }

  private func checkDisruptionBudgets(_ namespaces: [StoredObject], _ view: ClusterView)
    -> CheckResult
  {
    let unprotected = namespaces.map(\.meta.name).flatMap { namespace -> [String] in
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
    return unprotected.isEmpty
      ? .passed("each replicated workload has a PodDisruptionBudget")
      : .warning(
        "no PodDisruptionBudget for \(Self.abbreviatedList(unprotected))",
        fix: "run 'kubectl -n NAMESPACE create pdb NAME --selector LABELS --max-unavailable 1'")
  }

  /// Checks that alerts are routed. A disabled add-on is only a warning, because the cluster may
  /// have its own Prometheus.
  private func checkMonitoring(_ view: ClusterView, receivers: Int) -> CheckResult {
    guard view.objects(.namespace).contains(where: { $0.meta.labels[AddOn.label] == "monitoring" })
    else {
      return .warning(
        "the monitoring add-on is not enabled",
        fix: "use your own Prometheus, or run 'keelson addon enable monitoring'")
    }
    return .expect(
      receivers > 0, "an AlertmanagerConfig routes alerts", else: "alerts are sent nowhere",
      fix: "create an AlertmanagerConfig; see 'keelson help alerts'")
  }

  private static func abbreviatedList(_ names: [String]) -> String {
    names.prefix(10).joined(separator: ", ")
      + (names.count > 10 ? " and \(names.count - 10) more" : "")
  }
}
