/// The part of the kernel that carries a node's traffic to Services.
public enum ProxyMode: String, CaseIterable, Sendable {
  case ipvs
  case nftables
}
