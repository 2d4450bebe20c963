import Base
import JSON
import Objects

extension ContainerLifecycleSettings {
  /// Reads the probes and hooks of a core/v1 Container. Hollow containers have none.
  init(_ reader: PodReader, for decodingContext: PodDecodingContext, containerCount: Int = 1)
    throws(PodError)
  {
    image = try reader["image"].optionalText() ?? ""
    if decodingContext.isHollow { return }
    var commands: [String: [String]] = [:]
    do throws(PodError) {
      commands = try reader.probeCommands(containerCount: containerCount)
    } catch {
      // For an OCI container, `ContainerTemplate` reports the error without affecting the others.
      guard decodingContext.runtime == .containers else { throw error }
    }
    startup = try reader.readProbe("startupProbe", commands)
    readiness = try reader.readProbe("readinessProbe", commands)
    do throws(PodError) {
      liveness = try reader.readProbe("livenessProbe", commands)
    } catch  where decodingContext.runtime == .containers {
      livenessError = error.message(of: .containers)
    }
    let lifecycle = reader["lifecycle"]
    postStart = try lifecycle.readHandlerAction("postStart", of: reader)
    preStop = try lifecycle.readHandlerAction("preStop", of: reader)
  }
}

extension PodReader {
  /// Reads a probe. A number that is zero or missing gets its default, as in the API server.
  fileprivate func readProbe(_ name: String, _ commands: [String: [String]]) throws(PodError)
    -> Probe?
  {
    guard let reader = self[name].ifPresent else { return nil }
    guard let action = try readHandlerAction(name, of: self) else {
      throw .unsupported(fields: [reader.path])
    }
    var probe = Probe(commands[name].map(ContainerAction.exec) ?? action)
    func setIfPositive(_ field: WritableKeyPath<Probe, Int>, _ name: String) throws(PodError) {
      if let count = try reader[name].nonNegativeInt(), count > 0 { probe[keyPath: field] = count }
    }
    try setIfPositive(\.initialDelaySeconds, "initialDelaySeconds")
    try setIfPositive(\.periodSeconds, "periodSeconds")
    try setIfPositive(\.timeoutSeconds, "timeoutSeconds")
    try setIfPositive(\.successThreshold, "successThreshold")
    try setIfPositive(\.failureThreshold, "failureThreshold")
    probe.graceSeconds = try reader["terminationGracePeriodSeconds"].readSeconds()
    return probe
  }

  /// The expanded commands of the container's exec probes, by field name. Only literal values are
  /// substituted, as in the kubelet's ExpandContainerCommandOnlyStatic.
  func probeCommands(containerCount: Int) throws(PodError) -> [String: [String]] {
    let names = ["startupProbe", "readinessProbe", "livenessProbe"].filter {
      self[$0]["exec"].isPresent
    }
    if names.isEmpty { return [:] }
    let variables = try self["env"].readNameValuePairs()
    var expansion = VariableExpansion(variables, containerCount: containerCount)
    var commands: [String: [String]] = [:]
    for name in names {
      let exec = self[name]["exec"]
      commands[name] = try expansion.expand(
        all: exec["command"].textList(), field: exec.path + ".command")
    }
    return commands
  }

  /// Reads the handler in the field `name`; nil if it is absent. `container` resolves named ports.
  fileprivate func readHandlerAction(
    _ name: String, of container: PodReader
  ) throws(PodError) -> ContainerAction? {
    guard let reader = self[name].ifPresent else { return nil }
    if let exec = reader["exec"].ifPresent {
      let command = try exec["command"].textList()
      guard command.first?.isEmpty == false else { throw .missing(field: exec.path + ".command") }
      return .exec(command)
    }
    if let get = reader["httpGet"].ifPresent {
      return .httpGet(try get.readHTTPGetAction(of: container))
    }
    if let socket = reader["tcpSocket"].ifPresent {
      return .tcpSocket(
        host: try socket["host"].optionalText() ?? "", port: try socket.resolvePort(of: container))
    }
    if let call = reader["grpc"].ifPresent {
      return .grpc(
        port: try call.resolvePort(of: container), service: try call["service"].optionalText() ?? ""
      )
    }
    if let sleep = reader["sleep"].ifPresent {
      return .sleep(seconds: try sleep["seconds"].readSeconds() ?? 0)
    }
    throw .unsupported(fields: [reader.path])
  }

  private func readHTTPGetAction(of container: PodReader) throws(PodError)
    -> ContainerAction.HTTPGet
  {
    var get = ContainerAction.HTTPGet(port: try resolvePort(of: container))
    get.isSecure = try self["scheme"].optionalText() == "HTTPS"
    get.host = try self["host"].optionalText() ?? ""
    let path = Self.percentEncodedPath(try self["path"].optionalText() ?? "")
    get.path = path.hasPrefix(bytes: "/") ? path : "/" + path
    get.headers = try self["httpHeaders"].readNameValuePairs()
    return get
  }

  /// Percent-encodes spaces and non-ASCII bytes, as Go does for the kubelet's URLs.
  private static func percentEncodedPath(_ path: String) -> String {
    path.utf8.map { byte in
      guard !(0x21...0x7E).contains(byte) else { return String(Unicode.Scalar(byte)) }
      return (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
    }.joined()
  }

  /// Reads a port number, or resolves the name of a container port.
  private func resolvePort(of container: PodReader) throws(PodError) -> Int {
    let portValue = self["port"].ifPresent?.value
    var number = portValue?.int64 ?? portValue?.string.flatMap { Int64($0) }
    if number == nil, let name = portValue?.string {
      let ports = CoreV1.Container(container).ports
      number = ports.first { $0.name == name && !name.isEmpty }?.containerPort
    }
    guard let number, (1...65_535).contains(number) else {
      throw self["port"].expectationError(
        "a number from 1 to 65535, or the name of a container port")
    }
    return Int(number)
  }
}
