import Base
import ClusterCore
import CommandKit
import DockerCore
import JSON
import Linux

/// `compose config`.
extension ComposeInvocation {
  func printConfig() throws {
    guard ["yaml", "json"].contains(values.text("format")) else {
      throw InvalidFlagError("--format: expected yaml or json")
    }
    var loader = try makeLoader()
    let rawFlag = ["variables", "no-interpolate"].first(where: values.boolean)
    loader.interpolates = rawFlag == nil
    loader.readsServiceEnvironmentFiles =
      !(["no-env-resolution"] + ComposeConfiguration.lists).contains(where: values.boolean)
    let hashed = values.text("hash").split(byte: ",").filter { $0 != "*" }.map(String.init)
    let selected = values.isGiven("hash") ? hashed : values.operands
    guard rawFlag != nil || values.boolean("no-consistency") else {
      let project = try loadProject(
        from: &loader, selected: selected, withDependencies: !values.isGiven("hash"))
      try write(configText(ComposeConfiguration(project), loader))
      return try reportFindings(loader.warnings + project.findings + project.swarmOnlyFindings)
    }
    if let rawFlag, !selected.isEmpty {
      printError("warning: all services are included, because --\(rawFlag) is set")
    }
    let document = try loader.load()
    let configuration = try ComposeConfiguration(
      unchecked: document, profiles: rawFlag == nil ? loader.profiles : ["*"],
      requested: rawFlag == nil ? selected : [], isInterpolated: loader.interpolates)
    try write(configText(configuration, loader))
    try reportFindings(loader.warnings)
  }

  private func configText(_ configuration: ComposeConfiguration, _ loader: ProjectLoader) throws
    -> String
  {
    let lines: [String]
    if let list = ComposeConfiguration.lists.first(where: values.boolean) {
      lines = configuration.names(of: list)
    } else if values.isGiven("hash") {
      lines = configuration.hashes.sorted(by: <).map { "\($0) \($1)" }
    } else if values.boolean("environment") {
      lines = loader.environment.sorted(by: <).map { "\($0)=\($1)" }
    } else if values.boolean("variables") {
      return try variablesText(configuration.variables)
    } else if values.boolean("quiet") {
      lines = []
    } else if values.text("format") == "json" {
      lines = [configuration.json.text(.indented)]
    } else {
      return configuration.yaml(isInterpolated: loader.interpolates)
    }
    return lines.map { $0 + "\n" }.joined()
  }

  private func variablesText(_ variables: [JSONValue]) throws -> String {
    guard values.isGiven("format") else {
      let columns: DockerTable.Columns = [
        "Name": "NAME", "Required": "REQUIRED", "DefaultValue": "DEFAULT VALUE",
        "PresenceValue": "ALTERNATE VALUE",
      ]
      return try DockerTable(columns, objects: variables).lines(format: "table").map { $0 + "\n" }
        .joined()
    }
    let isJSON = values.text("format") == "json"
    let members = variables.map { variable in
      let fields = (variable.object?.members ?? []).map {
        JSONObject.Member(name: isJSON ? $0.name : $0.name.lowercased(), value: $0.value)
      }
      return JSONObject.Member(
        name: variable["Name"]?.string ?? "", value: .object(JSONObject(fields)))
    }
    let all = JSONValue.object(JSONObject(members))
    return isJSON ? all.text(.indented) + "\n" : all.indentedYAML(by: "    ")
  }

  private func write(_ text: String) throws {
    guard let path = values.nonEmptyText("output") else { return printOutput(text, terminator: "") }
    do {
      // The configuration can contain the values of secrets.
      try Files.open(path, [.write, .create, .truncate], mode: 0o600).write(Bytes(text))
    } catch {
      throw CommandError("cannot write \(path): \(error)")
    }
  }
}
