public import Base
public import Netlink

/// Looks up a frontend's endpoints in the kernel's set elements.
extension NFTablesPlan {
  /// The names of the sets whose elements must be passed to `missingEndpoints`.
  public static let lookupSets = (
    served: BalancingRules.served.name, endpoints: BalancingRules.endpoints.name
  )

  /// The sets that together contain every node port and external address, in both proxy modes.
  public static let externalFrontendSets = [
    SourceNATRules.preservingSource.name, SourceNATRules.masquerading.name,
  ]

  /// Returns the expected endpoints that are in none of the frontend's slots.
  public static func missingEndpoints(
    _ expected: [IPEndpoint], of frontend: Frontend, served: [NFTElement], endpoints: [NFTElement]
  ) -> [IPEndpoint] {
    guard served.contains(NFTElement(frontend.tuple)) else { return expected }
    let slots = Dictionary(endpoints.map { ($0.key, $0.value) }) { first, _ in first }
    var found: Set<NFTTuple> = []
    for slot in 0..<UInt32(slots.count) {
      guard let value = slots[frontend.tuple.appending(number: slot)] else { break }
      found.insert(value)
    }
    return expected.filter { !found.contains($0.tuple) }
  }
}
