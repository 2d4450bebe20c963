public import Base
import Objects

/// A port of a Service or of its endpoints. The two are matched by name and protocol.
public struct NamedPort: Hashable, Sendable {
  /// The name may be empty if there is only one port.
  public var name: String
  public var transport: IPProtocol
  public var number: UInt16
  /// Only the port of a Service can have a node port.
  public var nodePort: UInt16?

  public init(
    name: String = "", transport: IPProtocol = .tcp, number: UInt16, nodePort: UInt16? = nil
  ) {
    self.name = name
    self.transport = transport
    self.number = number
    self.nodePort = nodePort
  }

  /// Reads a core/v1 ServicePort or a discovery/v1 EndpointPort that has a number.
  init?(_ port: CoreV1.ServicePort) {
    guard let number = port.port.portNumber,
      let transport = IPProtocol(port.protocol.nonEmpty ?? "TCP")
    else { return nil }
    self.init(
      name: port.name, transport: transport, number: number, nodePort: port.nodePort.portNumber)
  }
}

extension NamedPort: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) {
    name = try reader.read()
    transport = try reader.read()
    number = try reader.read()
    nodePort = try reader.read()
  }

  func write(to writer: inout RecordWriter) {
    writer.write(name)
    writer.write(transport)
    writer.write(number)
    writer.write(nodePort)
  }
}
