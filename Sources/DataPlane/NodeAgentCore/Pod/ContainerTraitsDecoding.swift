import Base
import JSON
import Objects

extension ContainerTraits {
  /// Reads the probes and hooks of a core/v1 Container. Hollow containers have none.
  init(_ reader: PodReader, for decodingContext: PodDecodingContext, containerCount: Int = 1)
    throws(PodError)
  {
    image = try reader["image"].text() ?? ""
    if decodingContext.isHollow { return }
    var commands: [String: [String]] = [:]
    do throws(PodError) {
      commands = try reader.probeCommands(containerCount: containerCount)
    } catch {
      // `ContainerTemplate` reports the error for this container alone.
      guard decodingContext.runtime == .containers else { throw error }
    }
    startup = try reader.probe("startupProbe", commands)
    readiness = try reader.probe("readinessProbe", commands)
    do throws(PodError) {
      liveness = try reader.probe("livenessProbe", commands)
    } catch  where decodingContext.runtime == .containers {
      livenessError = error.message(of: .containers)
    }
    let lifecycle = reader["lifecycle"]
    postStart = try lifecycle.action("postStart", of: reader)
    preStop = try lifecycle.action("preStop", of: reader)
  }
}

extension PodReader {
  /// Reads a probe. Zero or a missing value selects the default, as in the API server.
  fileprivate func probe(_ name: String, _ commands: [String: [String]]) throws(PodError) -> Probe?
  {
    guard let reader = self[name].ifPresent else { return nil }
    guard let action = try action(name, of: self) else {
      throw .unsupported(fields: [reader.path])
    }
    var probe = Probe(commands[name].map(ContainerAction.exec) ?? action)
    func set(_ field: WritableKeyPath<Probe, Int>, _ name: String) throws(PodError) {
      if let count = try reader[name].count(), count > 0 { probe[keyPath: field] = count }
    }
    try set(\.initialDelaySeconds, "initialDelaySeconds")
    try set(\.periodSeconds, "periodSeconds")
    try set(\.timeoutSeconds, "timeoutSeconds")
    try set(\.successThreshold, "successThreshold")
    try set(\.failureThreshold, "failureThreshold")
    probe.graceSeconds = try reader["terminationGracePeriodSeconds"].seconds()
    return probe
  }

  /// The expanded commands of the container's exec probes, by field name. Only literal values are
  /// substituted, as in the kubelet's ExpandContainerCommandOnlyStatic.
  func probeCommands(containerCount: Int) throws(PodError) -> [String: [String]] {
    let names = ["startupProbe", "readinessProbe", "livenessProbe"].filter {
      self[$0]["exec"].isPresent
    }
    if names.isEmpty { return [:] }
    var variables: [EnvironmentVariable] = []
    for variable in try self["env"].list() {
      variables.append(
        EnvironmentVariable(try variable["name"].requiredText(), try variable["value"].text() ?? "")
      )
    }
    var expansion = VariableExpansion(variables, containerCount: containerCount)
    var commands: [String: [String]] = [:]
    for name in names {
      let exec = self[name]["exec"]
      commands[name] = try expansion.expand(
        all: exec["command"].texts(), field: exec.path + ".command")
    }
    return commands
  }

  /// Reads the handler in a member, or returns nil if the member is missing. `container` resolves
  /// named ports.
  fileprivate func action(
    _ name: String, of container: PodReader
  ) throws(PodError) -> ContainerAction? {
    guard let reader = self[name].ifPresent else { return nil }
    if let exec = reader["exec"].ifPresent {
      let command = try exec["command"].texts()
      guard command.first?.isEmpty == false else { throw .missing(field: exec.path + ".command") }
      return .exec(command)
    }
    if let get = reader["httpGet"].ifPresent { return .httpGet(try get.httpGet(of: container)) }
    if let socket = reader["tcpSocket"].ifPresent {
      return .tcpSocket(host: try socket["host"].text() ?? "", port: try socket.port(of: container))
    }
    if let call = reader["grpc"].ifPresent {
      return .grpc(port: try call.port(of: container), service: try call["service"].text() ?? "")
    }
    if let sleep = reader["sleep"].ifPresent {
      return .sleep(seconds: try sleep["seconds"].seconds() ?? 0)
    }
    throw .unsupported(fields: [reader.path])
  }

  private func httpGet(of container: PodReader) throws(PodError) -> ContainerAction.HTTPGet {
    var get = ContainerAction.HTTPGet(port: try port(of: container))
    get.isSecure = try self["scheme"].text() == "HTTPS"
    get.host = try self["host"].text() ?? ""
    let path = Self.escaped(try self["path"].text() ?? "")
    get.path = path.hasPrefix(bytes: "/") ? path : "/" + path
    for header in try self["httpHeaders"].list() {
      get.headers.append(
        EnvironmentVariable(try header["name"].requiredText(), try header["value"].text() ?? ""))
    }
    return get
  }

  /// Percent-encodes spaces and non-ASCII bytes, as Go does for the kubelet's URLs.
  private static func escaped(_ path: String) -> String {
    path.utf8.map { byte in
      guard !(0x21...0x7E).contains(byte) else { return String(Unicode.Scalar(byte)) }
      return (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
    }.joined()
  }

  /// Reads a port number, or resolves the name of a container port.
  private func port(of container: PodReader) throws(PodError) -> Int {
    let portValue = self["port"].ifPresent?.value
    var number = portValue?.int64 ?? portValue?.string.flatMap { Int64($0) }
    if number == nil, let name = portValue?.string {
      let ports = CoreV1.Container(container).ports
      number = ports.first { $0.name == name && !name.isEmpty }?.containerPort
    }
    guard let number, (1...65_535).contains(number) else {
      throw self["port"].expected("a number from 1 to 65535, or the name of a container port")
    }
    return Int(number)
  }
}
