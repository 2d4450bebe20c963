import Base
import JSON
import KubeClientCore

extension SwarmServiceSpec {
  /// The commonly read fields of the service spec in Docker's Engine API.
  var inspection: JSONValue {
    let placement = settings[at: "deploy.placement"]
    return [
      "Name": .string(name), "Labels": .dictionary(labels),
      "TaskTemplate": [
        "ContainerSpec": containerInspection,
        "Placement": ["Constraints": placement[at: "constraints"]],
        "ForceUpdate": .integer(forcedCount),
      ],
      "Mode": isGlobal ? ["Global": [:]] : ["Replicated": ["Replicas": replicas]],
      "UpdateConfig": Self.inspectOutput(ofPolicy: settings[at: "deploy.update_config"]),
      "RollbackConfig": Self.inspectOutput(ofPolicy: settings[at: "deploy.rollback_config"]),
    ]
  }

  private var containerInspection: JSONValue {
    let mounts = settings[at: "volumes"].elements.map { mount in
      JSONValue.omittingEmpty([
        "Type": mount[at: "type"], "Source": mount[at: "source"], "Target": mount[at: "target"],
      ])
    }
    var container: JSONValue = [
      "Image": .string(settings[at: "image"].plainText.withImageTag),
      "Labels": settings[at: "labels"], "Command": settings[at: "entrypoint"],
      "Args": settings[at: "command"], "Hostname": settings[at: "hostname"],
      "Env": .stringArray(settings[at: "environment"].entries.map { "\($0)=\($1)" }.sorted()),
      "Dir": settings[at: "working_dir"], "User": settings[at: "user"], "Mounts": .array(mounts),
    ]
    for kind in SwarmSecretOrConfig.Kind.allCases {
      let key = kind.rawValue.capitalized
      container[key: key + "s"] = .array(
        secretOrConfigNames(kind).map { [key + "Name": .string($0)] })
    }
    return .omittingEmpty(container)
  }

  private static func inspectOutput(ofPolicy policy: JSONValue) -> JSONValue {
    let delay = Duration(goText: policy[at: "delay"].plainText) ?? .zero
    return [
      "Parallelism": .integer(policy["parallelism"]?.integer ?? 1),
      "Delay": .integer(Int(delay.nanoseconds)),
      "FailureAction": policy["failure_action"] ?? "pause",
      "Order": policy["order"] ?? "stop-first",
    ]
  }
}
