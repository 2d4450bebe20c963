import JSON
import Objects

/// The two ways in which a node runs a pod.
public enum RuntimeClass: String, Sendable {
  /// OCI containers, created from images.
  case containers
  /// Host commands, without isolation.
  case process

  /// The class that a pod selects with a RuntimeClass or the image `none`; nil for the default.
  static func chosen(by pod: CoreV1.Pod) -> RuntimeClass? {
    switch handler(of: pod) {
    case "process": .process
    case "": pod.spec.containers.map(\.image).contains(where: isHostProcessImage) ? .process : nil
    default: .containers
    }
  }

  private static func isHostProcessImage(_ image: String) -> Bool {
    image.isEmpty || image == "none"
  }

  /// Throws if one container's image `none`, which selects host processes, would make another
  /// container, such as an injected sidecar, run on the host instead of in its image.
  static func checkImages(ofHostProcess pod: CoreV1.Pod) throws(PodError) {
    let spec = pod.spec
    let images = spec.initContainers.map(\.image) + spec.containers.map(\.image)
    guard handler(of: pod).isEmpty, let image = images.first(where: { !isHostProcessImage($0) })
    else {
      return
    }
    throw .invalid(
      field: "image \(image)",
      expected: "\"none\", because another container has that image and the pod would run on "
        + "the host; to ignore all of its images, set runtimeClassName: process")
  }

  /// The handler of a pod's RuntimeClass; empty if it has none.
  static func handler(of pod: CoreV1.Pod) -> String {
    pod.json["runtimeHandler"]?.string ?? pod.spec.runtimeClassName ?? ""
  }

  static func checkHostProcessAllowed(_ pod: CoreV1.Pod, for decodingContext: PodDecodingContext)
    throws(PodError)
  {
    guard decodingContext.allowsHostProcesses else {
      throw .hostProcessForbidden(reason: "this node has --host-processes=off")
    }
    if let level = pod.json["podSecurity"]?.string {
      throw .hostProcessForbidden(
        reason: "its namespace enforces PodSecurity \"\(level)\" (an administrator can change that "
          + "for new pods with `kubectl label --overwrite namespace \(pod.metadata.namespace) "
          + "pod-security.kubernetes.io/enforce=privileged`)")
    }
  }
}
