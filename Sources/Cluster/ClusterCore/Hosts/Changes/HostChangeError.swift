public import Base

/// The reason why a host's address or roles cannot change, or why the host cannot start.
public enum HostChangeError: AdvisingError, Hashable {
  case addressLost(IPv4Address, usable: [IPv4Address])
  case notLocal(IPv4Address, usable: [IPv4Address])
  case addressInUse(IPv4Address, by: String)
  case addressReserved(IPv4Address)
  case invalid(String)
  case twoMembers
  case onlyMemberWithoutControlPlane
  case addressAndRoles
  case rolesChanging(HostRoles)
  case tokenRequired(HostRoles)
  case nodeRoleFirst(HostRoles)
  case addOnsEnabled([String])
  case lastHost(HostRoles)
  case memberDown(String)
  case notRegistered(String)
  case podsRunning(node: String, [String])
  case volumesInUse([String])

  public var message: String {
    switch self {
    case .addressLost(let address, _): "this host no longer has its address \(address)"
    case .notLocal(let address, _): "this host does not have the address \(address)"
    case .addressInUse(let address, let name):
      "the address \(address) is already used by the host \(name)"
    case .addressReserved(let address):
      "the address \(address) is reserved for the API server, pods or Services"
    case .invalid(let reason): reason
    case .twoMembers:
      "cannot change the address: the store has two members, and loses quorum without this one"
    case .onlyMemberWithoutControlPlane:
      "cannot change the address: this host has the only store member, and no control plane from "
        + "which the other hosts could learn the new address"
    case .addressAndRoles: "cannot change the address and the roles at the same time"
    case .rolesChanging(let roles): "the change of this host's roles to \(roles) was interrupted"
    case .tokenRequired: "changing the roles of this host requires a join token"
    case .nodeRoleFirst: "cannot add the node role and remove all other roles at the same time"
    case .addOnsEnabled(let names):
      "cannot remove the control-plane role: this host runs the add-ons \(names.abbreviated)"
    case .lastHost(let role): "cannot remove the role \(role): no other host has it"
    case .memberDown(let name): "cannot add the store role: the store member \(name) is down"
    case .notRegistered(let name): "the host \(name) is not registered in the cluster"
    case .podsRunning(_, let pods):
      "cannot remove the node role: the node still has the pods \(pods.abbreviated)"
    case .volumesInUse(let claims):
      "cannot remove the node role: the node has the volumes of the PVCs \(claims.abbreviated)"
    }
  }

  public var advice: String {
    switch self {
    case .addressLost(_, let usable):
      usable.first.map {
        "to use the new address and keep all data, run 'keelson up --address \($0)'"
      } ?? "configure the network, then run 'keelson up' again"
    case .notLocal(_, let usable):
      "set --address to one of: " + usable.map(\.description).joined(separator: ", ")
    case .addressInUse(_, let name):
      "use a different address; if that host no longer exists, run 'keelson hosts remove \(name)'"
    case .addressReserved, .invalid: "use a different address"
    case .twoMembers:
      "with the old address, first add a third store host; if the old address is lost, see "
        + "'keelson help host-changes'"
    case .onlyMemberWithoutControlPlane:
      "with the old address, first add the control-plane role to this host"
    case .addressAndRoles: "run 'keelson up --address' first, then 'keelson up --roles'"
    case .rolesChanging(let roles): "to finish it, repeat 'keelson up --roles \(roles)'"
    case .tokenRequired(let roles):
      "run 'keelson token create --roles \(roles)' on a control plane host, and pass the token "
        + "with --token"
    case .nodeRoleFirst(let roles): "first run 'keelson up --roles \(roles.union(.node))'"
    case .addOnsEnabled: "disable them first; see 'keelson help addons'"
    case .lastHost: "first give that role to another host"
    case .memberDown: "start or remove its host first; see 'keelson status'"
    case .notRegistered: "run 'keelson up' without flags first"
    case .podsRunning(let node, _): "run 'kubectl drain \(node) --ignore-daemonsets' first"
    case .volumesInUse: "move these PVCs with 'keelson hosts move-claim', or delete them"
    }
  }
}

extension [String] {
  /// The first five names, and the number of the others.
  var abbreviated: String {
    prefix(5).joined(separator: ", ") + (count > 5 ? " and \(count - 5) more" : "")
  }
}
