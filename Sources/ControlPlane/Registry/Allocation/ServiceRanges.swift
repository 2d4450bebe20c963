public import Base
import JSON
import ObjectRules
public import Objects
public import ReconcilerKit

/// The ranges for Service addresses and node ports (kube-apiserver's `--service-cluster-ip-range`
/// and `--service-node-port-range`), and the selection of free ones.
public struct ServiceRanges: Equatable, Sendable {
  public var ipv4: IPRange
  /// Only a dual-stack cluster has this range.
  public var ipv6: IPRange?
  public let nodePorts: ClosedRange<Int64>
  /// The ranges of the additional ServiceCIDRs from which addresses may be allocated.
  private var added: [IPRange] = []

  /// The ServiceCIDR `kubernetes`. All writers of Services read the ranges from it, so they
  /// agree without configuration.
  public static let published = ObjectKey(.serviceCIDR, name: "kubernetes")

  /// The number of addresses at the start of a range that can be allocated. It is limited because a
  /// /64 is too large to scan.
  private static let allocatableAddressesMax: UInt128 = 1 << 24

  /// `network` must be an IPv4 CIDR with at least four addresses, and the ports must be in
  /// 1...65535. Flags are validated when they are parsed.
  public init(network: String = "10.96.0.0/16", nodePorts: ClosedRange<Int64> = 30000...32767) {
    guard let range = IPRange(network), range.family == .v4, range.prefixLength <= 30 else {
      preconditionFailure("an IPv4 network of at least four addresses")
    }
    precondition(nodePorts.lowerBound > 0 && nodePorts.upperBound <= 65535, "ports")
    ipv4 = range
    self.nodePorts = nodePorts
  }

  /// One range for each of the cluster's families, IPv4 first.
  public var networks: [IPRange] { [ipv4, ipv6].compactMap(\.self) }

  /// The first address, reserved for the API server (Service `kubernetes`).
  public var apiServerAddress: String { ipv4.first.advanced(by: 1).description }

  /// The tenth address, reserved for the DNS server (Service `kube-dns`).
  public var nameServerAddress: String { ipv4.first.advanced(by: 10).description }

  /// Returns the ranges that addresses of a family come from, in the order in which they are used.
  func addressRanges(of family: IPFamily) -> [IPRange] {
    networks.first(of: family).map { [$0] + added.filter { $0.family == family } } ?? []
  }

  public func includingServiceCIDRs(in view: ClusterView) -> ServiceRanges {
    let listed = view[Self.published].map { NetworkingV1.ServiceCIDR($0).spec.cidrs } ?? []
    var ranges = self
    let published = listed.compactMap { IPRange($0) }
    ranges.ipv4 = published.first { $0.family == .v4 && $0.prefixLength <= 30 } ?? ipv4
    ranges.ipv6 = published.first(of: .v6)
    ranges.added = Self.additionalRanges(in: view, includingDeleted: false)
    return ranges
  }

  /// Returns the ranges of the additional ServiceCIDRs that are ready, and optionally of those
  /// whose deletion waits for Services.
  public static func additionalRanges(in view: ClusterView, includingDeleted: Bool) -> [IPRange] {
    view.objects(.serviceCIDR).flatMap { object -> [String] in
      let cidr = NetworkingV1.ServiceCIDR(object)
      let isReady = cidr.status.conditions.isTrue("Ready")
      let isUsed =
        includingDeleted
        ? isReady || cidr.status.conditions["Ready"]?.reason == "Terminating"
        : isReady && !object.meta.isBeingDeleted
      return isUsed && object.objectKey != published ? cidr.spec.cidrs : []
    }.compactMap { IPRange($0) }.filter { $0.last.bits - $0.first.bits > 1 }
  }

  /// Returns a free address, or nil if the range is full. The first part of the range is meant for
  /// static assignment, and is used last (KEP-3070). The first and the tenth address of the default
  /// range are never returned.
  static func findFreeAddress(
    in range: IPRange, isDefault: Bool = true, _ random: inout PRNG, isAllocated: (String) -> Bool
  ) -> String? {
    func addressText(_ index: Int) -> String {
      range.first.advanced(by: UInt128(index + 1)).description
    }
    let count = Int(min(range.serviceAddressCount, allocatableAddressesMax))
    let offset = count < 16 ? 0 : min(max(16, count / 16), 256)
    return findFreeIndex(count, reserved: offset, &random) {
      !(isDefault && ($0 == 0 || $0 == 9)) && !isAllocated(addressText($0))
    }.map(addressText)
  }

  /// Returns a free port, selected in the same way (KEP-3668).
  func findFreePort(_ random: inout PRNG, isAllocated: (Int64) -> Bool) -> Int64? {
    let offset = nodePorts.count < 16 ? 0 : min(max(16, nodePorts.count / 32), 128)
    let first = nodePorts.lowerBound
    return Self.findFreeIndex(nodePorts.count, reserved: offset, &random) {
      !isAllocated(first + Int64($0))
    }.map { first + Int64($0) }
  }

  /// Scans from a random index, so that a nearly full range costs one pass.
  private static func findFreeIndex(
    _ count: Int, reserved: Int, _ random: inout PRNG, where isFree: (Int) -> Bool
  ) -> Int? {
    for band in [reserved..<count, 0..<reserved] where !band.isEmpty {
      let start = random.randomBelow(band.count)
      for step in 0..<band.count {
        let index = band.lowerBound + (start + step) % band.count
        if isFree(index) { return index }
      }
    }
    return nil
  }
}

extension IPRange {
  /// Services get neither the network's own address nor IPv4's broadcast address.
  fileprivate var serviceAddressCount: UInt128 { last.bits - first.bits - (family == .v4 ? 1 : 0) }

  func isAllocatable(_ address: IPAddress) -> Bool {
    contains(address) && address != first && address.bits - first.bits <= serviceAddressCount
  }
}

extension IPAddress {
  /// Parses every spelling that the API's legacy fields accept.
  init?(literal text: String) {
    self.init(AddressLiteral(text)?.text ?? text)
  }
}

extension Kind {
  public static let serviceCIDR: Kind = {
    guard let kind = storedKind(plural: "servicecidrs") else {
      preconditionFailure("the kind is a stored kind")
    }
    return kind
  }()
}
