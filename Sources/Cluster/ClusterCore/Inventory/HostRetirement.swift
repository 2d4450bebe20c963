import AddOnBundles
public import JSON

/// The desired state of a host that is being retired: which hosts receive its data. It is stored
/// under `/cluster/retirements/`, and deleted with the host's record.
///
/// The host agents of the recipients copy the data. `keelson hosts retire` moves the claims, drains
/// the node, and removes the host once nothing is left that exists only there.
public struct HostRetirement: Hashable, JSONRecord {
  /// The host that receives the volumes and the images. Empty if the cluster has no other node.
  public var node = ""
  /// The host that receives the add-ons and the backups.
  public var controlPlane = ""
  /// The images of evicted pods that can start on any node, and the other nodes, which get them
  /// too.
  var sharedImages: [String] = []
  var otherNodes: [String] = []

  static let jobName = "take over the data of a retiring host"

  public static let jsonDefaults = HostRetirement()
  public static let jsonMembers: Members = [
    .required("node", \.node), .required("controlPlane", \.controlPlane),
    .optional("sharedImages", \.sharedImages), .optional("otherNodes", \.otherNodes),
  ]

  var recipients: [String] { Set([node, controlPlane] + otherNodes).subtracting([""]).sorted() }

  func isRecipient(_ name: String, of item: HostInventory.Item) -> Bool {
    switch item.kind {
    case .image: name == node || otherNodes.contains(name) && sharedImages.contains(item.name)
    case .addOn, .backup: name == controlPlane
    // Claims move by themselves, and every control plane host has the keys.
    case .volume, .caKeys: false
    }
  }

  /// Returns the items that a recipient still lacks. Images come first, because pods need them.
  func missingItems(of source: HostInventory, on name: String, which has: HostInventory)
    -> [HostInventory.Item]
  {
    // The other nodes keep their own version of an image.
    let own = name == node ? [] : has.items.filter { $0.kind == .image }.map(\.name)
    return [HostInventory.Kind.image, .addOn, .backup].flatMap { kind in
      source.items.filter {
        $0.kind == kind && isRecipient(name, of: $0) && !has.contains($0) && !own.contains($0.name)
      }
    }
  }

  /// Throws if a copy would replace a different image of the same name.
  static func requireNoOverwrite(
    of inventory: HostInventory, on name: String, by copies: [HostInventory.Item]
  ) throws {
    for copy in copies
    where copy.kind == .image
      && inventory.items.contains(where: { $0.kind == .image && $0.name == copy.name })
    {
      throw CommandError(
        "\(name) has a different image with the name \(copy.name)",
        advice: "remove one of the two with 'keelson image rm', or choose another node with --node")
    }
  }

  // MARK: - The recipient

  /// Copies what this host is to receive from any retiring host.
  static func receiveData(_ host: inout HostState) -> HostStep {
    guard let records = host.memory.records, !records.retirements.isEmpty else { return [] }
    return .withPlan { plan, _ in
      .forEach(records.hostList.hosts) { source in
        guard let retirement = records.retirements[source.uid],
          retirement.recipients.contains(plan.hostName)
        else { return [] }
        // The source may get new data until it is removed.
        return [retirement.receive(from: source, on: plan), .runAgain(after: .seconds(2))]
      }
    }
  }

  private func receive(from source: Host, on plan: ClusterPlan) -> HostStep {
    let observe: HostStep = [
      .peer(.fetchHealth(plan, [source])), .data(.readInventory(plan)),
      // A worker node may not read these records.
      .when(controlPlane == plan.hostName, .withStore(of: plan, .readAddOnRecords)),
    ]
    return observe.then { host in
      // `keelson hosts retire` reports a source that is down. It must not block other retirements.
      guard let inventory = host.reports[source.name]?.inventory else { return [] }
      let files = missingItems(of: inventory, on: plan.hostName, which: host.inventory).filter {
        $0.kind != .addOn
      }
      // The record of an add-on names its host until the move is complete, so the move is repeated
      // after an interruption, although the source has already stopped the add-on.
      let addOns = host.addOnRecords.filter {
        controlPlane == plan.hostName && [.enabled, .enabling].contains($0.state)
          && ($0.host == source.name || $0.host == plan.hostName && $0.state == .enabling)
      }
      try Self.requireNoOverwrite(of: host.inventory, on: plan.hostName, by: files)
      let directory = host.directory
      func stopStandby(_ name: String) throws -> HostStep {
        let files = AddOnHostFiles(addOn: try .named(name), plan: plan, directory: directory)
        return [
          .lockCommands(), files.stopProcess, .file(.remove([files.standbyMarker])),
          .file(.unlock(.command)),
        ]
      }
      return [
        .forEach(files) {
          [
            .data(.fetch($0, from: source)),
            .log(.info, "copied from a retiring host", ["name": $0.name]),
          ]
        },
        try .forEach(addOns) { record in
          [
            try .when(
              record.host == source.name,
              [stopStandby(record.name), .data(.fetch(.init(.addOn, record.name), from: source))]),
            .data(.takeOverAddOn(record.name, from: source.name)),
            .log(.info, "took over an add-on", ["name": record.name]),
          ]
        },
      ]
    }
  }

  // MARK: - The source

  /// Responds with a part of an item, if the caller is its recipient.
  public static func serve(
    _ request: JSONValue, to caller: Host, on plan: ClusterPlan, _ host: HostState
  ) throws -> HostStep {
    guard let item = HostInventory.Item(request["item"]),
      host.records.retirements[try plan.requireMembership().host.uid]?.isRecipient(
        caller.name, of: item) == true
    else { throw HostList.Rejection("\(caller.name) is not the recipient of this host's data") }
    // An add-on stops before its data is read, so that the copy has everything that it
    // acknowledged.
    let addOn = AddOn.all.first {
      item.kind == .addOn && $0.name == item.name && host.files.environment.isInstalled($0)
    }
    let stop = addOn.map {
      AddOnHostFiles(addOn: $0, plan: plan, directory: host.directory).stopProcess
    }
    return [
      stop.map { [.lockCommands(), $0] } ?? [], .data(.serve(item, request, to: caller.name)),
    ]
  }
}
