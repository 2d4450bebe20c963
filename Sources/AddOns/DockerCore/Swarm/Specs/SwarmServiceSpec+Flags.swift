public import Base
import JSON
import KubeClientCore

extension SwarmServiceSpec {
  /// Declares the flags that describe a service, in the form that `service create` or `service
  /// update` uses.
  public static func declareFlags(in flags: inout FlagSet, forUpdate: Bool) {
    if forUpdate {
      flags.declare("image", .text, help: "new container image")
      flags.declare(
        "args", .text, help: "new arguments for the container's entrypoint, as one string")
      flags.declare(
        "force", .boolean, help: "replace the tasks even if the service has not changed")
    }
    for option in ServiceOption.all {
      let (name, letter, help) = (option.flag, option.letter, option.help)
      switch option.shape {
      case .text: flags.declare(name, letter: letter, .text, help: help)
      case .boolean: flags.declare(name, letter: letter, .boolean, help: help)
      case .collection where forUpdate:
        flags.declare(name + "-add", .repeated, help: option.additionHelp)
        flags.declare(name + "-rm", .repeated, help: option.removalHelp)
      case .collection: flags.declare(name, letter: letter, .repeated, help: help)
      }
    }
    flags.declare(
      "no-resolve-image", .boolean,
      help: "do not pull an image tagged `latest` if the node already has it")
    flags.declare("cap-add", .repeated, help: "a Linux capability to add, such as NET_ADMIN")
    flags.declare("cap-drop", .repeated, help: "a Linux capability to drop, such as NET_RAW")
  }

  /// Creates a service that belongs to no stack.
  public init(name: String, image: String, command: [String]) throws(SwarmError) {
    try name.validateAsName(of: "service")
    self.init(
      stack: nil, key: name,
      settings: .omittingEmpty(["image": .string(image), "command": .stringArray(command)]))
  }

  /// Sets variables from lines of `KEY=VALUE`. A key alone takes its value from `environment`.
  public mutating func setVariables(_ lines: [String], environment: [String: String]) {
    for line in lines.map({ $0.drop { $0.isWhitespace || $0 == "\u{FEFF}" } }) {
      guard !line.isEmpty, !line.hasPrefix("#") else { continue }
      let (key, value) = line.splitOnce(at: "=")
      settings[at: "environment"][key: key] = .optionalString(value ?? environment[key])
    }
  }

  /// Applies the given flags, and returns the warnings and errors for the resulting spec.
  public mutating func apply(_ values: FlagValues, environment: [String: String])
    throws(ComposeFinding) -> [ComposeFinding]
  {
    func givenValues(_ flags: String...) -> [String] {
      flags.filter(values.isGiven).flatMap(values.repeatedValues)
    }
    if values.isGiven("image") { settings[at: "image"] = .string(values.text("image")) }
    if values.isGiven("args") { settings[at: "command"] = .string(values.text("args")) }
    if values.isGiven("force"), values.boolean("force") { forcedCount += 1 }
    if values.boolean("no-resolve-image") { settings[at: "pull_policy"] = "missing" }
    if values.isGiven("health-cmd") { settings[at: "healthcheck.disable"] = .null }
    for option in ServiceOption.all {
      let (flag, path) = (option.flag, option.path)
      if case .collection(let syntax) = option.shape {
        for value in givenValues(flag + "-rm") { syntax.remove(value, from: &settings[at: path]) }
        for value in givenValues(flag, flag + "-add") { syntax.add(value, to: &settings[at: path]) }
      } else if values.isGiven(flag) {
        settings[at: path] =
          option.shape == .text ? .string(values.text(flag)) : .bool(values.boolean(flag))
      }
    }
    setVariables(givenValues("env", "env-add"), environment: environment)
    for (verb, opposite) in [("drop", "add"), ("add", "drop")] {
      for capability in givenValues("cap-" + verb) {
        RepeatedFlagSyntax.texts.add(capability, to: &settings[at: "cap_" + verb])
        RepeatedFlagSyntax.texts.remove(capability, from: &settings[at: "cap_" + opposite])
      }
    }
    let project = try singleServiceProject()
    // Convert the short port syntax to the long syntax.
    settings = project.services[0].field.json
    return try project.findings + DeploySettings(project.services[0]).findings
  }
}
