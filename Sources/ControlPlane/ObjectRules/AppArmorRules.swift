import Base
import JSON
import Objects

extension BuiltInAdmission {
  /// Copies a new pod's AppArmor annotations to the containers that have no profile of their own.
  static func copyAppArmorAnnotations(of pod: inout JSONObject) {
    guard !pod.appArmorAnnotations.isEmpty, pod["spec"]?["os"]?["name"] != "windows" else { return }
    let annotations = pod["metadata"]?["annotations"]
    pod.edit("spec") { spec in
      let inherited = spec["securityContext"]?["appArmorProfile"]
      for list in ["initContainers", "containers"] {
        guard var containers = spec[list]?.array else { continue }
        for (index, container) in containers.enumerated() {
          guard container["securityContext"]?["appArmorProfile"] == nil,
            let profile = AppArmorAnnotation.profile(of: container, in: annotations),
            profile != inherited, var edited = container.object
          else { continue }
          edited.edit("securityContext") { $0["appArmorProfile"] = profile }
          containers[index] = .object(edited)
        }
        spec[list] = .array(containers)
      }
    }
  }
}

extension Validator {
  /// Rejects AppArmor annotations of a new pod that would have no effect.
  mutating func appArmorAnnotations(of pod: JSONObject) {
    let annotations = pod.appArmorAnnotations
    guard !annotations.isEmpty else { return }
    var containers: [String: JSONValue] = [:]
    for list in ["initContainers", "containers"] {
      for container in pod["spec"]?[list]?.array ?? [] {
        containers[AppArmorAnnotation.prefix + (container["name"]?.string ?? "")] = container
      }
    }
    for annotation in annotations {
      let (field, value) = (
        "metadata.annotations[\(annotation.name)]", annotation.value.string ?? ""
      )
      guard let container = containers[annotation.name] else {
        invalid(field, value, "the pod has no container of this name")
        continue
      }
      if let profile = AppArmorAnnotation.profile(value) {
        if let own = container["securityContext"]?["appArmorProfile"], own != profile {
          forbidden(field, "must match the container's securityContext.appArmorProfile")
        }
      } else if !value.isEmpty {
        invalid(field, value, "must be runtime/default, localhost/NAME or unconfined")
      }
    }
  }

  /// Rejects changes to a pod's AppArmor annotations, because its containers would not follow them.
  mutating func appArmorAnnotations(of pod: JSONObject, replacing old: JSONObject) {
    let changed = (pod.appArmorAnnotations + old.appArmorAnnotations).map(\.name).filter {
      pod["metadata"]?["annotations"]?[$0] != old["metadata"]?["annotations"]?[$0]
    }
    for name in Set(changed).sorted() {
      forbidden("metadata.annotations[\(name)]", "cannot change after the pod is created")
    }
  }
}

extension JSONObject {
  fileprivate var appArmorAnnotations: [Member] {
    (self["metadata"]?["annotations"]?.object?.members ?? []).filter {
      $0.name.hasPrefix(bytes: AppArmorAnnotation.prefix)
    }
  }
}
