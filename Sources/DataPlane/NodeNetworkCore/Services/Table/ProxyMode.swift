/// The kernel mechanism that forwards a node's Service traffic.
public enum ProxyMode: String, CaseIterable, Sendable {
  case ipvs
  case nftables
}
