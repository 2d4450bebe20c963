public import Base
import JSON

/// The state that Keelson's CNI plugin stores for one attachment, so that DEL and GC can undo ADD.
public struct CNIAttachmentRecord: Equatable, Sendable {
  public let attachment: CNIRequest.AttachmentKey
  /// The host's end of the container's veth pair.
  public let link: PodLink
  /// The addresses that the `bridge` plugin assigned. Empty in the mode `routed`.
  public let addresses: [IPAddress]

  private static let format = "keelson.cni-record/1"

  public init(_ attachment: CNIRequest.AttachmentKey, link: PodLink, addresses: [IPAddress] = []) {
    self.attachment = attachment
    self.link = link
    self.addresses = addresses
  }

  public var encoded: Bytes {
    encodeStateFile(
      format: Self.format,
      [
        "containerID": .string(attachment.containerID), "ifname": .string(attachment.interfaceName),
        "link": .string(link.name), "ports": .array(link.ports.map(\.json)),
        "addresses": .strings(addresses.map(\.description)),
      ])
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try StateFileReader(bytes, format: Self.format)
    let attachment = CNIRequest.AttachmentKey(
      containerID: try file["containerID"].string(), interfaceName: try file["ifname"].string())
    let name = try file["link"].string()
    guard CNIRequest.isInterfaceName(name) else { throw .invalid(field: "link") }
    let ports = try file["ports"].requirePresent().list().map(PortMapping.init(file:))
    let addresses = try file["addresses"].requirePresent().list().map {
      entry throws(PodFileError) in
      try entry.convertValue("an IP address") { IPAddress($0.string ?? "") }
    }
    self.init(
      attachment, link: PodLink(name: name, podInterface: attachment.interfaceName, ports: ports),
      addresses: addresses)
  }
}
