public import Base
import Objects

/// A pod's request for an address in a private subnet. Such a subnet connects only the pods of one
/// namespace on one node, so any pod can choose any address.
public struct PrivateAddressRequest: Hashable, Sendable {
  public let subnet: IPRange
  /// The requested address, or nil for any free one.
  public let fixed: IPAddress?
  let reserved: Set<IPAddress>

  private static let countMax = 16

  /// The addresses to try, in order.
  public var candidates: [IPAddress] {
    if let fixed { return [fixed] }
    return Array(
      subnet.podAddresses(after: nil).lazy.filter { !reserved.contains($0) }.prefix(1024))
  }

  static func parseRequests(in annotations: StringMap) throws(PodError) -> [PrivateAddressRequest] {
    func annotationEntries(_ key: String) -> [Substring] {
      annotations[key]?.split(byte: " ") ?? []
    }
    let reserved = Set(
      annotationEntries(DockerCompatibility.reservedAddressesAnnotation).compactMap {
        IPAddress(String($0))
      })
    var all: [PrivateAddressRequest] = []
    for entry in annotationEntries(DockerCompatibility.privateAddressesAnnotation) {
      guard all.count < countMax, let (text, suffix) = entry.split(atFirst: "/"),
        let address = IPAddress(String(text)), let length = UInt8(suffix),
        (1..<address.family.addressBits).contains(length),
        case let subnet = IPRange(address, prefixLength: length),
        !all.contains(where: { $0.subnet.overlaps(subnet) })
      else {
        throw .invalid(
          field: "metadata.annotations[\(DockerCompatibility.privateAddressesAnnotation)]",
          expected: "up to \(countMax) addresses in different subnets, such as 172.20.0.2/24")
      }
      all.append(
        PrivateAddressRequest(
          subnet: subnet, fixed: address == subnet.first ? nil : address, reserved: reserved))
    }
    return all
  }
}
