import Base
import JSON
import KubeClientCore

/// The part of an app's definition that its tasks depend on. The tasks are replaced when this part
/// changes.
struct TaskTemplate: Equatable {
  /// The image, or nil for the add-on's default image.
  let image: String?
  let ports: [MarathonPort]
  let checks: AppProbes
  let placement: MarathonPlacement
  let volumes: [MarathonVolume]
  let artifacts: [FetchArtifact]
  /// The `value` or `valueFrom` of each environment variable.
  private(set) var variables: [String: JSONValue] = [:]
  /// Additional Kubernetes fields of the container and of the pod spec.
  private(set) var containerFields: JSONValue = [:]
  private(set) var podFields: JSONValue = [:]

  init(_ app: MarathonField) {
    let docker = app["container"]["docker"]
    image = docker.isGiven ? docker["image"].required.text : nil
    ports = MarathonPort.parseAll(of: app)
    checks = AppProbes(app, ports: ports)
    placement = MarathonPlacement(app["constraints"])
    volumes = MarathonVolume.parseAll(of: app)
    artifacts = app["fetch"].elements.map(FetchArtifact.init)
    readCommand(app)
    readResources(app)
    readVariables(app)
    readDockerSettings(docker, of: app)
    readTerminationSettings(app)
    // Every task is on the pod network, regardless of the requested mode.
    app.allowIgnoredMembers("ipAddress")
    docker["network"].readChoice("BRIDGE", "HOST", "USER")
    for network in app["networks"].elements {
      network["mode"].readChoice("host", "container", "container/bridge")
      network.allowIgnoredMembers("name", "labels")
    }
  }

  private mutating func readCommand(_ app: MarathonField) {
    let (script, arguments) = (app["cmd"].text ?? "", app["args"].texts.map(\.unexpanded))
    if !script.isEmpty {
      if !arguments.isEmpty { app["args"].reject("must not be set together with cmd") }
      setContainerFields(["command": ["/bin/sh", "-c", .string(script.unexpanded)]])
    } else if !arguments.isEmpty {
      setContainerFields([image == nil ? "command" : "args": .stringArray(arguments)])
    } else if image == nil {
      app["cmd"].reject("is required unless the app has args or an image")
    }
    app["container"]["type"].readChoice("DOCKER", "MESOS")
    if image == nil { setContainerFields(["workingDir": .string(MarathonVolume.sandbox)]) }
    if app["tty"].boolean == true { setContainerFields(["tty": true, "stdin": true]) }
    readUser(app["user"])
  }

  private mutating func readUser(_ field: MarathonField) {
    guard let name = field.text, !name.isEmpty else { return }
    guard let number = ["root": 0, "nobody": 65_534][name] ?? Int(name) else {
      return field.reject("must be root, nobody or a numeric user ID")
    }
    setContainerFields(["securityContext": ["runAsUser": .integer(number)]])
  }

  private mutating func readResources(_ app: MarathonField) {
    func readQuantity(_ name: String, times factor: Double = 1, unit: String) -> JSONValue {
      let value = app[name].double(upTo: 100_000_000) ?? 0
      setEnvironmentVariable("MARATHON_APP_RESOURCE_\(name.uppercased())", "\(value)")
      return value == 0 ? .null : .string("\(max(Int((value * factor).rounded()), 1))\(unit)")
    }
    let cpus = readQuantity("cpus", times: 1000, unit: "m")
    let memory = readQuantity("mem", unit: "Mi")
    let (disk, gpus) = (readQuantity("disk", unit: "Mi"), readQuantity("gpus", unit: ""))
    setContainerFields([
      "resources": [
        "requests": ["cpu": cpus, "memory": memory, "ephemeral-storage": disk],
        "limits": ["memory": memory, "nvidia.com/gpu": gpus],
      ]
    ])
  }

  private mutating func readVariables(_ app: MarathonField) {
    for (index, port) in ports.enumerated() {
      let names = [
        "PORT\(index)", "PORT_\(port.container)", port.name.map { "PORT_\($0.variableName)" },
      ]
      for case let name? in names { setEnvironmentVariable(name, "\(port.container)") }
    }
    setEnvironmentVariable("PORT", ports.first.map { "\($0.container)" })
    setEnvironmentVariable("PORTS", ports.map { "\($0.container)" }.joined(separator: ","))
    setEnvironmentVariable("MESOS_SANDBOX", MarathonVolume.sandbox)
    setEnvironmentVariable("MARATHON_APP_DOCKER_IMAGE", image)
    let labels = app["labels"].members
    setEnvironmentVariable(
      "MARATHON_APP_LABELS", labels.map(\.name.variableName).joined(separator: " "))
    for (name, label) in labels {
      setEnvironmentVariable("MARATHON_APP_LABEL_\(name.variableName)", label.text)
    }
    for (_, secret) in app["secrets"].members { _ = secret["source"].required.text }
    for (name, variable) in app["env"].members {
      if variable.value.object != nil, let secret = app.secretName(variable["secret"]) {
        variables[name] = [
          "valueFrom": ["secretKeyRef": ["name": .string(secret), "key": "value"]]
        ]
      } else {
        setEnvironmentVariable(name, variable.text)
      }
    }
  }

  private mutating func readDockerSettings(_ docker: MarathonField, of app: MarathonField) {
    let pullsAlways = docker["forcePullImage"].boolean == true
    setContainerFields(["imagePullPolicy": pullsAlways ? "Always" : "IfNotPresent"])
    if docker["privileged"].boolean == true {
      setContainerFields(["securityContext": ["privileged": true]])
    }
    if let secret = app.secretName(docker["pullConfig"]["secret"]) {
      setPodFields(["imagePullSecrets": [["name": .string(secret)]]])
    }
    var hostNames: [String: [String]] = [:]
    var capabilities: [String: [String]] = [:]
    for parameter in docker["parameters"].elements {
      let (key, value) = (parameter["key"].required.text ?? "", parameter["value"].text ?? "")
      switch key {
      case "env":
        let (name, text) = value.splitOnce(at: "=")
        setEnvironmentVariable(name, text)
      case "add-host":
        let (name, address) = value.splitOnce(at: ":")
        hostNames[address, default: []].append(name)
      case "cap-add", "cap-drop":
        capabilities[key.splitOnce(at: "-").after, default: []].append(value)
      case "hostname": setPodFields(["hostname": .string(value)])
      case "workdir": setContainerFields(["workingDir": .string(value)])
      case "user": readUser(parameter["value"])
      case "label": break
      default: parameter.reject("is not supported: pods have no equivalent of Docker's --\(key)")
      }
    }
    for (change, names) in capabilities.sorted(by: { $0.key < $1.key }) {
      setContainerFields(["securityContext": ["capabilities": [change: .stringArray(names)]]])
    }
    let aliases = hostNames.sorted { $0.key < $1.key }
    setPodFields([
      "hostAliases": .array(aliases.map { ["ip": .string($0), "hostnames": .stringArray($1)] })
    ])
  }

  private mutating func readTerminationSettings(_ app: MarathonField) {
    setPodFields([
      "terminationGracePeriodSeconds": .integer(app["taskKillGracePeriodSeconds"].seconds ?? 3)
    ])
    let strategy = app["unreachableStrategy"]
    guard strategy.isGiven else { return }
    var seconds: Int?
    if strategy.value != "disabled" {
      strategy.allowIgnoredMembers("expungeAfterSeconds")
      seconds = strategy["inactiveAfterSeconds"].seconds ?? 0
    }
    let toleration: JSONValue = [
      "key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute",
      "tolerationSeconds": .integer(seconds),
    ]
    setPodFields(["tolerations": [toleration]])
  }

  private mutating func setEnvironmentVariable(_ name: String, _ value: String?) {
    if let value { variables[name] = ["value": .string(value.unexpanded)] }
  }

  private mutating func setContainerFields(_ fields: JSONValue) {
    containerFields = containerFields.merging(fields)
  }

  private mutating func setPodFields(_ fields: JSONValue) {
    podFields = podFields.replacing(fields)
  }
}

extension String {
  /// The string escaped so that Kubernetes does not expand `$(NAME)` and `$$`, which Marathon
  /// treats as literal.
  var unexpanded: String {
    var escaped = UnicodeScalarView()
    for scalar in unicodeScalars {
      if escaped.last == "$", scalar == "$" || scalar == "(" { escaped.append("$") }
      escaped.append(scalar)
    }
    return String(escaped)
  }

  /// Splits the string at the first separator. Without one, `before` is the entire string.
  func splitOnce(at separator: Unicode.Scalar) -> (before: String, after: String) {
    split(atFirst: separator).map { (String($0.before), String($0.after)) } ?? (self, "")
  }

  fileprivate var variableName: String {
    String(uppercased().map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" })
  }
}
