import JSON
import KubeClientCore

/// A port on which nodes forward traffic to a service's tasks.
struct PublishedPort: CustomStringConvertible {
  let number: Int
  let target: Int
  let transport: String

  private init?(_ port: JSONValue, number: String, target: String) {
    self.number = port[at: number].integer
    self.target = port[at: target].integer
    transport = port[at: "protocol"].plainText.lowercased()
    if self.number == 0 { return nil }
  }

  init?(ofContainer port: JSONValue) {
    self.init(port, number: "hostPort", target: "containerPort")
  }

  /// Returns the ports that a Kubernetes Service exposes on external addresses or as node ports.
  static func publishedPorts(of service: JSONValue) -> [PublishedPort] {
    let key = service[at: "spec.externalIPs"].isNull ? "nodePort" : "port"
    return service[at: "spec.ports"].elements.compactMap {
      PublishedPort($0, number: key, target: "targetPort")
    }
  }

  var description: String { "*:\(number)->\(target)/\(transport)" }

  var inspection: JSONValue {
    [
      "Protocol": .string(transport), "TargetPort": .integer(target),
      "PublishedPort": .integer(number), "PublishMode": "ingress",
    ]
  }
}
