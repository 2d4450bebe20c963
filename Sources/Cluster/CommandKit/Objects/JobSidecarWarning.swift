import JSON
public import Registry

/// The warning that `keelson apply` prints for a run-to-completion pod with several containers. A
/// proxy or log shipper never exits, so the pod would never complete.
public enum JobSidecarWarning {
  /// Only a Pod, a Job or a CronJob produces a warning.
  public static func warnings(about manifest: Manifest) -> [String] {
    let (name, spec) = (manifest.name, manifest.json["spec"])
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
