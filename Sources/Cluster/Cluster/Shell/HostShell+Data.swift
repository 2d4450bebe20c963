import AddOnBundles
import Base
import ClusterCore
import CommandKit

extension HostShell {
  func perform(_ effect: DataEffect, _ state: inout HostState) async throws {
    func addOn(_ name: String) throws -> AddOnHostFiles {
      AddOnHostFiles(
        addOn: try .named(name), plan: try .readExisting(in: directory), directory: directory)
    }
    switch effect {
    case .readInventory(let plan): state.inventory = try HostInventory(of: plan, in: directory)
    case .backUpBeforeUpgrade(let plan):
      try await PreUpgradeBackup(plan: plan, directory: directory, loop: loop, steps: steps).run()
    case .sendToS3(let request): try s3?.sendOnce(request)
    case .copyStore(let plan, let old): try await copyStore(to: plan, from: old)
    case .confirm(let operation, let effect):
      if values?.boolean("yes") != true { try requireConfirmation(operation, which: effect) }
    case .confirmPurge(let plan, let keepsImages):
      if let values {
        purge = try await ClusterPurge(
          plan, in: directory, values: values, loop: loop, keepsImages: keepsImages)
      }
    case .purge: try purge?.run(steps: steps)
    case .stageRestoredStore, .installRestoredFiles, .installRestoredHostData,
      .installRestoredStore, .resumeBackups:
      try await restore?.perform(effect, &state, loop: loop)
    case .installAddOn(let name, let choices):
      let files = try addOn(name)
      var installation = try files.readInstallation() ?? files.newInstallation()
      installation.choices = choices
      try files.install(installation, bundle: files.addOn.bundle(files.makeContext(installation)))
    case .removeAddOnFiles(let name): try addOn(name).removeFiles(purges: false)
    case .takeOverAddOn(let name, let source):
      try await directory.enable(.named(name), from: source, within: .seconds(300), loop: loop)
    case .fetch(let item, let source):
      let plan = try state.files.requirePlan()
      let trusted = plan.caBundlePath(HealthEndpoint.certificate(of: source).domain, in: directory)
      try await InventoryTransfer(item: item, directory: directory).fetch { body in
        var call = BootstrapCall(.transfer, body, to: "\(source.address)", trusting: trusted)
        call.isAuthenticated = true
        return try await send(call)
      }
    case .serve(let item, let request, let host):
      let transfer = InventoryTransfer(item: item, directory: directory)
      state.response = try await Task.detached { try transfer.respond(to: request, from: host) }
        .value
    case .moveClaims(let claims, let node):
      let move = ClaimTransfer(isConfirmed: true).move(try ClaimName.parse(claims), to: node)
      try await directory.run(move, loop: loop, steps: steps)
    case .evictPods(let node, let timeout):
      try await directory.run(NodeDrain(node).evictAllPods(within: timeout), loop: loop)
    }
  }
}
