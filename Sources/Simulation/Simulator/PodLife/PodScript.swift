import Base
import JSON
import Objects

/// A randomly generated pod and the user's edits to it.
struct PodScript {
  let isProcess: Bool
  let restartPolicy: String
  let initContainers: [(name: String, isSidecar: Bool)]
  let mainContainers: [String]
  /// The edits in order, each after a pause.
  private(set) var edits: [(pause: Duration, edit: Edit)] = []
  /// The time after which the pod is deleted, regardless of its state. If nil, it converges first.
  let lifetime: Duration?
  let isDeletedByForce: Bool
  private let hasHooks: Bool

  enum Edit: CaseIterable {
    case writeConfigMap
    case changeImage
    case resize
    case debug
  }

  typealias EditCounts = [Edit: Int]

  static let uid = "u1"
  static let configMap = Bytes("/registry/configmaps/default/settings")

  init(random: inout PRNG) {
    isProcess = random.oneIn(6)
    restartPolicy = random.pick(["Always", "Always", "OnFailure", "Never"])
    initContainers = (0..<random.randomBelow(3)).map {
      ("init-\($0)", random.oneIn(2))
    }
    mainContainers = (0...random.randomBelow(2)).map { "main-\($0)" }
    hasHooks = random.oneIn(2)
    lifetime = random.oneIn(3) ? .milliseconds(random.randomBelow(200)) : nil
    isDeletedByForce = random.oneIn(3)
    let extraEdits = (0..<(isProcess ? 0 : random.randomBelow(3))).map { _ in
      random.pick(Edit.allCases)
    }
    for edit in [.writeConfigMap] + extraEdits {
      edits.append(
        (.milliseconds(random.randomBelow(random.pick([10, 200, 2_000]))), edit))
    }
  }

  static func imageName(_ editCounts: EditCounts) -> String {
    "web:\(editCounts[.changeImage] ?? 0)"
  }
  static func memoryQuantity(_ editCounts: EditCounts) -> String {
    "\(64 + (editCounts[.resize] ?? 0))Mi"
  }
  static func configMapText(_ editCounts: EditCounts) -> String {
    "text \(editCounts[.writeConfigMap] ?? 0)"
  }

  /// Returns the pod as the control plane writes it to the node's desired-state key.
  func desiredPodJSON(_ editCounts: EditCounts, isDeleted: Bool = false, isDrained: Bool = false)
    -> Bytes
  {
    var spec = CoreV1.PodSpec { $0.restartPolicy = restartPolicy }
    spec.initContainers = initContainers.map {
      containerSpec($0.name, [:], restartPolicy: $0.isSidecar ? "Always" : nil)
    }
    spec.containers = mainContainers.map { containerSpec($0, editCounts) }
    spec.ephemeralContainers = (0..<(editCounts[.debug] ?? 0)).map { index in
      .init { ($0.name, $0.image) = ("debug-\(index)", "shell") }
    }
    if !isProcess {
      let sources: JSONValue = [
        ["configMap": ["name": "settings"]], ["serviceAccountToken": ["path": "token"]],
      ]
      spec.volumes = [.init(value: ["name": "files", "projected": ["sources": sources]])]
    }
    let metadata: JSONValue = [
      "name": "web", "deletionTimestamp": isDeleted ? "2026-01-01T00:00:00Z" : .null,
    ]
    let pod: JSONValue = ["metadata": metadata, "spec": spec.value, "drained": .bool(isDrained)]
    return Bytes(pod.text())
  }

  private func containerSpec(_ name: String, _ editCounts: EditCounts, restartPolicy: String? = nil)
    -> CoreV1.Container
  {
    var container = CoreV1.Container { $0.name = name }
    container.image = isProcess ? "none" : Self.imageName(editCounts)
    container.command = ["serve"]
    container.restartPolicy = restartPolicy
    container.envFrom = [.init { $0.configMapRef = .init { $0.name = "settings" } }]
    container.resources.limits.json["memory"] = .string(Self.memoryQuantity(editCounts))
    if !isProcess {
      container.volumeMounts = [.init { ($0.name, $0.mountPath) = ("files", "/files") }]
    }
    if hasHooks, restartPolicy != nil || mainContainers.contains(name) {
      let action = CoreV1.LifecycleHandler { $0.exec = .init { $0.command = ["true"] } }
      container.readinessProbe = .init { $0.exec = action.exec }
      container.lifecycle = .init { ($0.postStart, $0.preStop) = (action, action) }
    }
    return container
  }
}
