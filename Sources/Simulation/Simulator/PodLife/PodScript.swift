import Base
import JSON

/// A seeded pod and the user's edits to it.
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

  /// The number of times that each edit was applied.
  typealias EditCounts = [Edit: Int]

  static let uid = "u1"
  static let configMap = Bytes("/registry/configmaps/default/settings")

  init(random: inout PRNG) {
    isProcess = random.chance(Ratio(1, in: 6))
    restartPolicy = ["Always", "Always", "OnFailure", "Never"][random.below(4)]
    initContainers = (0..<random.below(3)).map { ("init-\($0)", random.chance(Ratio(1, in: 2))) }
    mainContainers = (0...random.below(2)).map { "main-\($0)" }
    hasHooks = random.chance(Ratio(1, in: 2))
    lifetime = random.chance(Ratio(1, in: 3)) ? .milliseconds(random.below(200)) : nil
    isDeletedByForce = random.chance(Ratio(1, in: 3))
    let extraEdits = (0..<(isProcess ? 0 : random.below(3))).map { _ in
      Edit.allCases[random.below(Edit.allCases.count)]
    }
    for edit in [.writeConfigMap] + extraEdits {
      edits.append((.milliseconds(random.below([10, 200, 2_000][random.below(3)])), edit))
    }
  }

  static func image(_ editCounts: EditCounts) -> String { "web:\(editCounts[.changeImage] ?? 0)" }
  static func memory(_ editCounts: EditCounts) -> String { "\(64 + (editCounts[.resize] ?? 0))Mi" }
  static func text(_ editCounts: EditCounts) -> String {
    "text \(editCounts[.writeConfigMap] ?? 0)"
  }

  /// The pod as the dispatcher would write it.
  func desired(_ editCounts: EditCounts, isDeleted: Bool = false, isDrained: Bool = false) -> Bytes
  {
    var spec = JSONObject()
    spec["restartPolicy"] = .string(restartPolicy)
    spec["initContainers"] = .array(
      initContainers.map { container($0.name, [:], restartPolicy: $0.isSidecar ? "Always" : nil) })
    spec["containers"] = .array(mainContainers.map { container($0, editCounts) })
    spec["ephemeralContainers"] = .array(
      (0..<(editCounts[.debug] ?? 0)).map { ["name": .string("debug-\($0)"), "image": "shell"] })
    if !isProcess {
      let sources: JSONValue = [
        ["configMap": ["name": "settings"]], ["serviceAccountToken": ["path": "token"]],
      ]
      spec["volumes"] = [["name": "files", "projected": ["sources": sources]]]
    }
    let metadata: JSONValue = [
      "name": "web", "deletionTimestamp": isDeleted ? "2026-01-01T00:00:00Z" : .null,
    ]
    let pod: JSONValue = ["metadata": metadata, "spec": .object(spec), "drained": .bool(isDrained)]
    return Bytes(pod.text())
  }

  private func container(_ name: String, _ editCounts: EditCounts, restartPolicy: String? = nil)
    -> JSONValue
  {
    var container = JSONObject()
    container["name"] = .string(name)
    container["image"] = .string(isProcess ? "none" : Self.image(editCounts))
    container["command"] = ["serve"]
    container["restartPolicy"] = restartPolicy.map(JSONValue.string)
    container["envFrom"] = [["configMapRef": ["name": "settings"]]]
    container["resources"] = ["limits": ["memory": .string(Self.memory(editCounts))]]
    if !isProcess { container["volumeMounts"] = [["name": "files", "mountPath": "/files"]] }
    if hasHooks, restartPolicy != nil || mainContainers.contains(name) {
      let action: JSONValue = ["exec": ["command": ["true"]]]
      container["readinessProbe"] = action
      container["lifecycle"] = ["postStart": action, "preStop": action]
    }
    return .object(container)
  }
}
