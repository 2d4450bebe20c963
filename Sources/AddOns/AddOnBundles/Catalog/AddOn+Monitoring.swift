import Base
import JSON
import KubeClientCore

extension AddOn {
  static let monitoring = AddOn(
    name: "monitoring", version: 8, summary: "Prometheus-compatible metrics and alerts",
    settings: [
      AddOnSetting(
        name: "interval", defaultValue: "15s",
        help: "default interval between scrapes of a target", format: .interval),
      AddOnSetting(
        name: "retention", defaultValue: "336h", help: "how long metric samples are retained",
        format: .duration),
      AddOnSetting(
        name: "max-size", defaultValue: "16Gi",
        help: "maximum disk space for metrics; above it, the oldest samples are deleted",
        format: .size),
      AddOnSetting(
        name: "max-series", defaultValue: "500000", help: "maximum number of time series in memory",
        format: .seriesCount),
      AddOnSetting(
        name: "external-url", defaultValue: "auto", help: "base URL for the links in alerts",
        format: .url.alsoAccepting("auto")),
      AddOnSetting(
        name: "authentication", defaultValue: "token",
        help:
          "token requires credentials; with none, all pods and local users can read all metrics",
        format: .init(description: "none or token") { ["none", "token"].contains($0) },
        earlierDefault: ("none", beforeVersion: 8)),
    ],
    preferredPort: 9090
  ) { MonitoringBundle(context: $0).bundle }
}

extension AddOnSetting.ValueFormat {
  fileprivate static let interval = Self(description: "a duration from 1s to 24h, such as 30s") {
    Duration(goText: $0).map { $0 >= .seconds(1) && $0 <= .seconds(86_400) } ?? false
  }

  fileprivate static let url = Self(description: "a URL such as https://metrics.example") {
    $0.hasPrefix("http://") || $0.hasPrefix("https://")
  }

  fileprivate static let seriesCount = Self(description: "a number from 1 to 100000000") {
    (1...100_000_000).contains(Int($0) ?? 0)
  }
}

private struct MonitoringBundle {
  let context: AddOnContext

  private let namespace = "keelson-monitoring"
  private var proxyPath: String { "/api/v1/namespaces/\(namespace)/services/prometheus:9090/proxy" }

  var bundle: AddOnBundle {
    let token = "kubectl -n \(namespace) create token metrics-reader"
    let login = requiresToken ? "-u \":$(\(token))\" " : ""
    let inClusterHint = context.hostAddress.map { _ in
      "Grafana data source:   http://prometheus.\(namespace):9090"
    }
    let accessHint =
      requiresToken
      ? "Password for Grafana:  \(token) --duration 8760h"
      : "Require a token:       keelson addon enable monitoring --set authentication=token"
    return AddOnBundle(
      objects: [APIObjectReference("v1", "Namespace", name: namespace).makeObject()]
        + MonitoringKinds.definitions + roles + clientAccounts + service + proxyCredentials
        + MonitoringKinds.silencePolicy + [ClusterAlerts.prometheusRule(in: namespace)],
      process: AddOnProcess(
        arguments: arguments, healthPath: proxyPath + "/-/ready", needsStoreCertificate: true),
      hints: [
        "Query from this host:  curl \(login)'127.0.0.1:\(context.port)/api/v1/query?query=up'",
        inClusterHint, accessHint, "Scrape your own pods:  keelson help monitoring",
        "Add host metrics:      apt-get install prometheus-node-exporter (on each host)",
        "Set up alerts:         keelson help alerts",
      ].compactMap(\.self))
  }

  // MARK: - Process

  private var arguments: [String] {
    let hosts = ["127.0.0.1", context.hostAddress].compactMap(\.self)
    let (pki, components) = (context.certificateDirectory, context.components)
    var flags = [
      "monitor", "--kubeconfig", context.kubeconfig, "--data-dir", context.dataDirectory,
      "--cluster-dir", context.clusterDirectory,
      "--listen", hosts.map { "\($0):\(context.port)" }.joined(separator: ","),
      "--allow", components.clientRanges.joined(separator: ","),
      "--target", components.targets.joined(separator: ","),
      "--job-tls", "apiserver=\(pki)/ca.crt,\(pki)/api.crt,\(pki)/api.key",
      "--job-tls", "kube-etcd=\(pki)/store-ca.crt,\(pki)/store.crt,\(pki)/store.key",
    ]
    flags += components.nodeTargets.flatMap { ["--node-target", $0] }
    flags += components.hostMetricsNode.map { ["--host-metrics-node", $0] } ?? []
    return flags + context.settings.sorted(by: <).flatMap { ["--" + $0, $1] }
  }

  // MARK: - Service

  /// The objects that expose the monitor: a Service, an EndpointSlice for pods, and a ConfigMap for
  /// the API server's proxy.
  private var service: [JSONValue] {
    let service = APIObjectReference("v1", "Service", namespace: namespace, name: "prometheus")
    let proxyConfigMap = APIObjectReference(
      "v1", "ConfigMap", namespace: "kube-system", name: "host-service.\(namespace).prometheus")
    let address = "\(context.hostAddress ?? "127.0.0.1"):\(context.port)"
    let slice = context.hostAddress.map {
      [context.endpointSlice(for: service, at: $0, portName: "web")]
    }
    return [
      service.makeObject(["spec": ["ports": [["name": "web", "port": 9090]]]]),
      proxyConfigMap.makeObject(["data": ["web": .string(address)]]),
    ] + (slice ?? [])
  }

  // MARK: - RBAC

  private var requiresToken: Bool { context.settings["authentication"] == "token" }

  /// The objects that hold the token that the API server's proxy sends to the monitor after it has
  /// authorized a client.
  private var proxyCredentials: [JSONValue] {
    guard requiresToken else { return [] }
    let name = "monitoring-proxy"
    return [
      APIObjectReference("v1", "ServiceAccount", namespace: "kube-system", name: name).makeObject(),
      APIObjectReference(
        "v1", "Secret", namespace: "kube-system", name: "host-service.\(namespace).prometheus"
      ).makeObject([
        "metadata": ["annotations": ["kubernetes.io/service-account.name": .string(name)]],
        "type": "kubernetes.io/service-account-token",
      ]),
      RBACManifests.binding(
        name, in: namespace, to: "metrics-reader",
        for: ["kind": "ServiceAccount", "namespace": "kube-system", "name": .string(name)]),
    ]
  }

  /// The service accounts whose tokens an administrator gives to Grafana and amtool.
  private var clientAccounts: [JSONValue] {
    let reader = APIObjectReference(
      "v1", "ServiceAccount", namespace: namespace, name: "metrics-reader")
    let subject: JSONValue = [
      "kind": "ServiceAccount", "namespace": .string(namespace), "name": .string(reader.name),
    ]
    let silences = RBACManifests.rule("keelson.dev", ["silences"], ["list", "create", "patch"])
    let binding = RBACManifests.binding(
      "keelson:metrics-reader", in: namespace, to: reader.name, for: subject)
    return [reader.makeObject(), binding]
      + RBACManifests.serviceAccountWithRole("silence-editor", in: namespace, [silences])
  }

  private var roles: [JSONValue] {
    let readRule: JSONValue = [
      "apiGroups": [""], "resources": ["services/proxy"], "resourceNames": ["prometheus:9090"],
      "verbs": ["get", "create"],
    ]
    let reader = APIObjectReference(
      "rbac.authorization.k8s.io/v1", "Role", namespace: namespace, name: "metrics-reader")
    let autoscaler = RBACManifests.userSubject("system:kube-controller-manager")
    let userRoles = RBACManifests.userRoles(of: "monitoring", ["silences"])
    return RBACManifests.roleAndBinding(of: "monitoring", rules) + userRoles + [
      reader.makeObject(["rules": [readRule]]),
      RBACManifests.binding("autoscaler", in: namespace, to: reader.name, for: autoscaler),
    ]
  }

  private var rules: JSONValue {
    func watchRule(_ group: JSONValue, _ resources: JSONValue) -> JSONValue {
      RBACManifests.rule(group, resources, ["list", "watch"])
    }
    return [
      watchRule("", ["nodes", "namespaces", "pods", "services", "endpoints"]),
      watchRule("networking.k8s.io", ["ingresses", "networkpolicies"]),
      // A PodMonitor or ServiceMonitor in any namespace may reference credentials. The process
      // requests only the referenced objects, and the metadata of the others.
      watchRule("", ["secrets", "configmaps"]), watchRule("discovery.k8s.io", ["endpointslices"]),
      watchRule("apps", ["deployments", "replicasets", "statefulsets", "daemonsets"]),
      watchRule("", ["resourcequotas", "persistentvolumeclaims", "persistentvolumes"]),
      watchRule("autoscaling", ["horizontalpodautoscalers"]),
      watchRule("policy", ["poddisruptionbudgets"]),
      watchRule("batch", ["jobs", "cronjobs"]), watchRule(.string(MonitoringKinds.group), ["*"]),
      RBACManifests.rule(
        "keelson.dev", ["silences"], ["list", "watch", "create", "patch", "delete"]),
      RBACManifests.rule("", ["nodes/proxy"], ["get"]),
      RBACManifests.rule("", ["events"], ["create"]),
      RBACManifests.rule("authentication.k8s.io", ["tokenreviews"], ["create"]),
      RBACManifests.rule("authorization.k8s.io", ["subjectaccessreviews"], ["create"]),
      ["nonResourceURLs": ["/metrics"], "verbs": ["get"]],
    ]
  }
}
