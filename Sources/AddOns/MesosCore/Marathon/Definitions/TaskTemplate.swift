import Base
import JSON
import KubeClientCore

/// The part of an app's definition that its tasks depend on. They are replaced when it changes.
struct TaskTemplate: Equatable {
  /// The image, or nil for the add-on's default image.
  let image: String?
  let ports: [MarathonPort]
  let checks: Checks
  let placement: MarathonPlacement
  let volumes: [MarathonVolume]
  let artifacts: [Artifact]
  /// The `value` or `valueFrom` of each environment variable.
  private(set) var variables: [String: JSONValue] = [:]
  /// Additional Kubernetes fields of the container and of the pod spec.
  private(set) var containerFields: JSONValue = [:]
  private(set) var podFields: JSONValue = [:]

  init(_ app: MarathonField) {
    let docker = app["container"]["docker"]
    image = docker.isGiven ? docker["image"].required.text : nil
    ports = MarathonPort.all(of: app)
    checks = Checks(app, ports: ports)
    placement = MarathonPlacement(app["constraints"])
    volumes = MarathonVolume.all(of: app)
    artifacts = app["fetch"].elements.map(Artifact.init)
    readCommand(app)
    readResources(app)
    readVariables(app)
    readDocker(docker, of: app)
    readTermination(app)
    // Every task is on the pod network, regardless of the requested mode.
    app.allow("ipAddress")
    docker["network"].choice("BRIDGE", "HOST", "USER")
    for network in app["networks"].elements {
      network["mode"].choice("host", "container", "container/bridge")
      network.allow("name", "labels")
    }
  }

  private mutating func readCommand(_ app: MarathonField) {
    let (script, arguments) = (app["cmd"].text ?? "", app["args"].texts.map(\.unexpanded))
    if !script.isEmpty {
      if !arguments.isEmpty { app["args"].reject("must not be set together with cmd") }
      setInContainer(["command": ["/bin/sh", "-c", .string(script.unexpanded)]])
    } else if !arguments.isEmpty {
      setInContainer([image == nil ? "command" : "args": .texts(arguments)])
    } else if image == nil {
      app["cmd"].reject("is required unless the app has args or an image")
    }
    app["container"]["type"].choice("DOCKER", "MESOS")
    if image == nil { setInContainer(["workingDir": .string(MarathonVolume.sandbox)]) }
    if app["tty"].boolean == true { setInContainer(["tty": true, "stdin": true]) }
    readUser(app["user"])
  }

  private mutating func readUser(_ field: MarathonField) {
    guard let name = field.text, !name.isEmpty else { return }
    guard let number = ["root": 0, "nobody": 65_534][name] ?? Int(name) else {
      return field.reject("must be root, nobody or a numeric user ID")
    }
    setInContainer(["securityContext": ["runAsUser": .integer(number)]])
  }

  private mutating func readResources(_ app: MarathonField) {
    func amount(_ name: String, times factor: Double = 1, unit: String) -> JSONValue {
      let value = app[name].real(upTo: 100_000_000) ?? 0
      define("MARATHON_APP_RESOURCE_\(name.uppercased())", "\(value)")
      return value == 0 ? .null : .string("\(max(Int((value * factor).rounded()), 1))\(unit)")
    }
    let (cpus, memory) = (amount("cpus", times: 1000, unit: "m"), amount("mem", unit: "Mi"))
    let (disk, gpus) = (amount("disk", unit: "Mi"), amount("gpus", unit: ""))
    setInContainer([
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
      for case let name? in names { define(name, "\(port.container)") }
    }
    define("PORT", ports.first.map { "\($0.container)" })
    define("PORTS", ports.map { "\($0.container)" }.joined(separator: ","))
    define("MESOS_SANDBOX", MarathonVolume.sandbox)
    define("MARATHON_APP_DOCKER_IMAGE", image)
    let labels = app["labels"].members
    define("MARATHON_APP_LABELS", labels.map(\.name.variableName).joined(separator: " "))
    for (name, label) in labels { define("MARATHON_APP_LABEL_\(name.variableName)", label.text) }
    for (_, secret) in app["secrets"].members { _ = secret["source"].required.text }
    for (name, variable) in app["env"].members {
      if variable.value.object != nil, let secret = app.secretName(variable["secret"]) {
        variables[name] = [
          "valueFrom": ["secretKeyRef": ["name": .string(secret), "key": "value"]]
        ]
      } else {
        define(name, variable.text)
      }
    }
  }

  private mutating func readDocker(_ docker: MarathonField, of app: MarathonField) {
    let pullsAlways = docker["forcePullImage"].boolean == true
    setInContainer(["imagePullPolicy": pullsAlways ? "Always" : "IfNotPresent"])
    if docker["privileged"].boolean == true {
      setInContainer(["securityContext": ["privileged": true]])
    }
    if let secret = app.secretName(docker["pullConfig"]["secret"]) {
      setInPod(["imagePullSecrets": [["name": .string(secret)]]])
    }
    var hostNames: [String: [String]] = [:]
    var capabilities: [String: [String]] = [:]
    for parameter in docker["parameters"].elements {
      let (key, value) = (parameter["key"].required.text ?? "", parameter["value"].text ?? "")
      switch key {
      case "env": define(value.cut(at: "=").before, value.cut(at: "=").after)
      case "add-host":
        hostNames[value.cut(at: ":").after, default: []].append(value.cut(at: ":").before)
      case "cap-add", "cap-drop": capabilities[key.cut(at: "-").after, default: []].append(value)
      case "hostname": setInPod(["hostname": .string(value)])
      case "workdir": setInContainer(["workingDir": .string(value)])
      case "user": readUser(parameter["value"])
      case "label": break
      default: parameter.reject("is not supported: pods have no equivalent of Docker's --\(key)")
      }
    }
    for (change, names) in capabilities.sorted(by: { $0.key < $1.key }) {
      setInContainer(["securityContext": ["capabilities": [change: .texts(names)]]])
    }
    let aliases = hostNames.sorted { $0.key < $1.key }
    setInPod(["hostAliases": .array(aliases.map { ["ip": .string($0), "hostnames": .texts($1)] })])
  }

  private mutating func readTermination(_ app: MarathonField) {
    setInPod([
      "terminationGracePeriodSeconds": .integer(app["taskKillGracePeriodSeconds"].seconds ?? 3)
    ])
    let strategy = app["unreachableStrategy"]
    guard strategy.isGiven else { return }
    var seconds: Int?
    if strategy.value != "disabled" {
      strategy.allow("expungeAfterSeconds")
      seconds = strategy["inactiveAfterSeconds"].seconds ?? 0
    }
    let toleration: JSONValue = [
      "key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute",
      "tolerationSeconds": .integer(seconds),
    ]
    setInPod(["tolerations": [toleration]])
  }

  private mutating func define(_ name: String, _ value: String?) {
    if let value { variables[name] = ["value": .string(value.unexpanded)] }
  }

  private mutating func setInContainer(_ fields: JSONValue) {
    containerFields = JSONMergePatch.apply(fields, to: containerFields)
  }

  private mutating func setInPod(_ fields: JSONValue) { podFields = podFields.replacing(fields) }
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
  func cut(at separator: Unicode.Scalar) -> (before: String, after: String) {
    split(atFirst: separator).map { (String($0.before), String($0.after)) } ?? (self, "")
  }

  fileprivate var variableName: String {
    String(uppercased().map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" })
  }
}
