import AddOnBundles
import Base
import ClusterCore
import ImageStore
import ImageStoreCore
import Linux

extension HostInventory {
  /// The time within which a new volume gets its PersistentVolume.
  private static let provisioningTime = Duration.seconds(10)

  /// Reads what the cluster directory contains.
  init(of plan: ClusterPlan, in directory: ClusterDirectory) throws {
    func names(in path: String) throws(Errno) -> [String] {
      Files.exists(path) ? try Files.list(path).sorted() : []
    }
    var items: [Item] = plan.hasCAKeys ? [Item(.caKeys, "pki")] : []
    for addOn in AddOn.all {
      let files = AddOnHostFiles(addOn: addOn, plan: plan, directory: directory)
      if Files.exists(files.installationFile), !Files.exists(files.standbyMarker) {
        items.append(Item(.addOn, addOn.name))
      }
    }
    for image in try ImageDirectory(directory.images).readCatalog().images
    where image.isImported && !image.repository.hasPrefix(bytes: AddOnHostFiles.imagePrefix) {
      items += image.tags.map { Item(.image, $0, detail: image.id.description) }
    }
    items += try names(in: directory.backups).filter {
      plan.backupSeries(.scheduled).hostAndTime(of: $0) != nil
    }.map { Item(.backup, $0) }
    for node in try names(in: directory.path + "/nodes") {
      let volumes = directory.nodePath(node) + "/volumes"
      for name in try names(in: volumes) where name.hasPrefix(bytes: "pvc-") {
        // The volume may have been deleted since the listing.
        guard let status = try? Files.status("\(volumes)/\(name)") else { continue }
        var item = Item(.volume, name, detail: node)
        item.isNew =
          Machine.wallTime().milliseconds < status.modifiedNanoseconds / 1_000_000
          + Self.provisioningTime.milliseconds
        items.append(item)
      }
    }
    self.init(items)
  }
}
