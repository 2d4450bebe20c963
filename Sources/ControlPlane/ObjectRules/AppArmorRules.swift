import Base
import JSON
import Objects

extension BuiltInAdmission {
  /// Copies a new pod's AppArmor annotations to the containers that have no profile of their own.
  static func copyAppArmorAnnotations(of pod: inout CoreV1.Pod) {
    guard !pod.json.appArmorAnnotations.isEmpty, pod.spec.os?.name != "windows" else { return }
    let annotations = pod.metadata.annotations.value
    let inherited = pod.spec.securityContext?.appArmorProfile?.value
    for list in [\CoreV1.Pod.spec.initContainers, \.spec.containers] {
      pod.editEach(of: list) { container in
        var context = container.securityContext ?? .empty
        guard context.appArmorProfile == nil,
          let profile = AppArmorAnnotation.profile(of: container.value, in: annotations),
          profile != inherited
        else { return }
        context.appArmorProfile = CoreV1.AppArmorProfile(value: profile)
        container.securityContext = context
      }
    }
  }
}

extension Validator {
  /// Rejects AppArmor annotations of a new pod that would have no effect.
  mutating func validateAppArmorAnnotations(of pod: JSONObject) {
    let annotations = pod.appArmorAnnotations
    guard !annotations.isEmpty else { return }
    let spec = CoreV1.Pod(pod).spec
    var containers: [String: CoreV1.Container] = [:]
    for container in spec.initContainers + spec.containers {
      containers[AppArmorAnnotation.prefix + container.name] = container
    }
    for (name, value) in annotations {
      let field = "metadata.annotations[\(name)]"
      guard let container = containers[name] else {
        reportInvalid(field, value, "the pod has no container of this name")
        continue
      }
      if let profile = AppArmorAnnotation.profile(value) {
        if let own = container.securityContext?.appArmorProfile, own.value != profile {
          reportForbidden(field, "must match the container's securityContext.appArmorProfile")
        }
      } else if !value.isEmpty {
        reportInvalid(field, value, "must be runtime/default, localhost/NAME or unconfined")
      }
    }
  }

  /// Rejects changes to a pod's AppArmor annotations, because they would have no effect on its
  /// containers.
  mutating func validateAppArmorAnnotations(of pod: JSONObject, replacing old: JSONObject) {
    let changed = (pod.appArmorAnnotations + old.appArmorAnnotations).map(\.name).filter {
      pod.metadata.annotations.json[$0] != old.metadata.annotations.json[$0]
    }
    for name in Set(changed).sorted() {
      reportForbidden("metadata.annotations[\(name)]", "cannot change after the pod is created")
    }
  }
}

extension JSONObject {
  fileprivate var appArmorAnnotations: [(name: String, value: String)] {
    metadata.annotations.entries.filter { $0.name.hasPrefix(bytes: AppArmorAnnotation.prefix) }
  }
}
