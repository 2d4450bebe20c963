import JSON

/// The warning that `keelson apply` prints for a run-to-completion pod with several containers. A
/// proxy or log shipper never exits, so the pod would never complete.
enum SidecarHint {
  /// `spec` is that of a Pod, a Job or a CronJob. Other kinds produce no warning.
  static func warnings(about name: String, spec: JSONValue?) -> [String] {
    let job = spec?["jobTemplate"]?["spec"] ?? spec
    let pod = job?["template"]?["spec"] ?? job
    guard ["Never", "OnFailure"].contains(pod?["restartPolicy"]?.string),
      let count = pod?["containers"]?.array?.count, count > 1
    else { return [] }
    return [
      "\(name) completes only when all \(count) of its containers exit; move any sidecar to "
        + "initContainers, with restartPolicy: Always"
    ]
  }
}
