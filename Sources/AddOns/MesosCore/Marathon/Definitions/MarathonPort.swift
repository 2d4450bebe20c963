import Base
import JSON
import KubeClientCore

/// A port of an app. Each task has its own IP address, so all tasks use the same port number.
struct MarathonPort: Equatable {
  let name: String?
  /// The protocols: `TCP`, `UDP` or both.
  let protocols: [String]
  let service: Int
  let container: Int
  /// The host port that the task's node forwards.
  let host: Int?

  static let numbers = 0...65_535

  /// Reads an app's port mappings, or its port definitions if it has none.
  static func parseAll(of app: MarathonField) -> [MarathonPort] {
    let (mappings, definitions) = (app["container"]["portMappings"], app["portDefinitions"])
    let areFixed = app["requirePorts"].boolean == true
    for list in [mappings, definitions] where list.elements.count > MarathonLimits.portsMax {
      list.reject("must have at most \(MarathonLimits.portsMax) ports")
    }
    guard mappings.elements.isEmpty else {
      return mappings.elements.map {
        $0.allowIgnoredMembers("networkNames")
        return MarathonPort(
          $0, service: $0["servicePort"], container: $0["containerPort"], host: $0["hostPort"])
      }
    }
    return definitions.elements.map {
      MarathonPort($0, service: $0["port"], container: nil, host: areFixed ? $0["port"] : nil)
    }
  }

  private init(
    _ port: MarathonField, service: MarathonField, container: MarathonField?, host: MarathonField?
  ) {
    func nonzeroPortNumber(_ field: MarathonField?) -> Int? {
      field?.integer(MarathonPort.numbers).flatMap { $0 == 0 ? nil : $0 }
    }
    port.allowIgnoredMembers("labels")
    name = port["name"].text
    let names = port["protocol"].readChoice("tcp", "udp", "udp,tcp", "tcp,udp") ?? "tcp"
    protocols = names.split(byte: ",").map { $0.uppercased() }
    self.service = nonzeroPortNumber(service) ?? 0
    self.host = nonzeroPortNumber(host)
    self.container = nonzeroPortNumber(container) ?? self.host ?? self.service
  }
}

/// Allocates service ports, starting at 10000 as Marathon does.
struct ServicePortAllocator {
  private var used: Set<Int>
  private var next = 10_000

  init(used: [Int]) { self.used = Set(used) }

  /// Assigns a number to each service port that has none. A port keeps the number that the port at
  /// the same index had before, so that resubmitting a definition changes nothing.
  mutating func assignPorts(in app: JSONValue, old: [MarathonPort]) -> JSONValue {
    if let container = app["container"], !container.at("portMappings").elements.isEmpty {
      let mappings = assignPorts("servicePort", in: container.at("portMappings").elements, old: old)
      return app.replacing(["container": container.replacing(["portMappings": mappings])])
    }
    guard let definitions = app["portDefinitions"]?.array else { return app }
    return app.replacing(["portDefinitions": assignPorts("port", in: definitions, old: old)])
  }

  private mutating func assignPorts(_ key: String, in ports: [JSONValue], old: [MarathonPort])
    -> JSONValue
  {
    let chosen = Set(ports.compactMap { $0[key]?.int64.map { Int($0) } })
    used.formUnion(chosen)
    var ports = ports
    for index in ports.indices where ports[index][key] ?? 0 == 0 {
      let keepsOld = index < old.count && !chosen.contains(old[index].service)
      ports[index] = ports[index].replacing([
        key: .integer(keepsOld ? old[index].service : allocate())
      ])
    }
    return .array(ports)
  }

  private mutating func allocate() -> Int {
    while !used.insert(next).inserted { next += 1 }
    return next
  }
}
