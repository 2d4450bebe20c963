import JSON
import NetworkModel

/// The environment variables with which a container finds Services without DNS, including those of
/// Docker links. `ServiceLinks` describes their source.
enum ServiceEnvironmentVariables {
  private struct Port {
    let number: Int64
    let transport: String
    let name: String
  }

  static func makeVariables(_ pod: JSONValue) -> [EnvironmentVariable] {
    (pod[ServiceLinks.member]?.object?.members ?? []).flatMap { service -> [EnvironmentVariable] in
      guard let address = service.value[0]?.string else { return [] }
      let ports = (service.value.array ?? []).compactMap { port -> Port? in
        guard let number = port[0]?.int64, let transport = port[1]?.string else { return nil }
        return Port(number: number, transport: transport.lowercased(), name: port[2]?.string ?? "")
      }
      return variableSuffixesAndValues(address, ports).map { suffix, value in
        let name = "\(service.name)_\(suffix)".uppercased().map { $0 == "-" ? "_" : $0 }
        return EnvironmentVariable(String(name), value)
      }
    }
  }

  private static func variableSuffixesAndValues(_ address: String, _ ports: [Port])
    -> [(String, String)]
  {
    guard let first = ports.first else { return [] }
    let host = address.contains(":") ? "[\(address)]" : address
    func url(_ port: Port) -> String { "\(port.transport)://\(host):\(port.number)" }
    var values = [("SERVICE_HOST", address), ("SERVICE_PORT", "\(first.number)")]
    for port in ports where !port.name.isEmpty {
      values.append(("SERVICE_PORT_\(port.name)", "\(port.number)"))
    }
    values.append(("PORT", url(first)))
    for port in ports {
      let link = "PORT_\(port.number)_\(port.transport)"
      values += [
        (link, url(port)), ("\(link)_PROTO", port.transport), ("\(link)_PORT", "\(port.number)"),
        ("\(link)_ADDR", address),
      ]
    }
    return values
  }
}
