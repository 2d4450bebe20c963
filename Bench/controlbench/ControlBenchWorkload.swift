/// A kind of workload that is measured through an API server. The raw value is its flag.
enum ControlBenchWorkload: String, CaseIterable, Sendable {
  case statefulSet = "stateful-replicas"
  case daemonSet = "daemon-nodes"
  case jobs
  case autoscaler = "autoscaled-replicas"

  var size: (usual: Int, meaning: String) {
    switch self {
    case .statefulSet: (100, "replicas of a parallel StatefulSet")
    case .daemonSet: (1000, "nodes that run a DaemonSet pod")
    case .jobs: (1000, "Jobs with one pod that completes immediately")
    case .autoscaler: (10, "autoscaled replicas whose CPU usage doubles")
    }
  }
}

/// The manifests of the workloads.
enum WorkloadManifests {
  static func statefulSet(replicas: Int) -> String {
    controller("StatefulSet", spec: #""replicas":\#(replicas),"podManagementPolicy":"Parallel","#)
  }

  static let daemonSet = controller("DaemonSet")

  static func job(_ number: Int) -> String {
    """
    {"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"job-\(number)"},"spec":{"template":{
     "metadata":{"annotations":{"keelson.dev/hollow-run-time":"1ms"}},
     "spec":{"restartPolicy":"Never","containers":[\(BenchObjects.container)]}}}}
    """
  }

  /// Its pods use half of what they request, which is the autoscaler's target.
  static func deployment(replicas: Int) -> String {
    controller("Deployment", spec: #""replicas":\#(replicas),"#, annotations: usage(millicores: 5))
  }

  static func autoscaler(replicasMax: Int) -> String {
    """
    {"apiVersion":"autoscaling/v1","kind":"HorizontalPodAutoscaler","metadata":{"name":"work"},
     "spec":{"scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"work"},
     "maxReplicas":\(replicasMax),"targetCPUUtilizationPercentage":50}}
    """
  }

  /// A patch for a pod of the Deployment.
  static let doubledUsage = #"{"metadata":{"annotations":\#(usage(millicores: 10))}}"#

  private static func usage(millicores: Int) -> String {
    #"{"keelson.dev/hollow-usage":"cpu=\#(millicores)m,memory=8Mi"}"#
  }

  private static func controller(
    _ kind: String, spec: String = "", annotations: String = "{}"
  ) -> String {
    """
    {"apiVersion":"apps/v1","kind":"\(kind)","metadata":{"name":"work"},
     "spec":{\(spec)"selector":{"matchLabels":{"app":"work"}},"template":{
     "metadata":{"labels":{"app":"work"},"annotations":\(annotations)},
     "spec":{"containers":[\(BenchObjects.container)]}}}}
    """
  }
}
