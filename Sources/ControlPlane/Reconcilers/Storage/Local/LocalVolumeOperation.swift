import Objects
import ReconcilerKit

/// The order that stands for a local volume, and its node's answer to it.
struct LocalVolumeOperation {
  let place: VolumePlace
  /// The key that holds the order.
  let entry: StoredObject?
  let order: VolumeOrder?
  /// Nil until the node has answered this very order.
  let outcome: VolumeOutcome?
  private let report: StoredObject?

  init(place: VolumePlace, view: ClusterView) {
    self.place = place
    let (entry, report) = (view[place.orderKey], view[place.reportKey])
    self.entry = entry
    self.report = report
    order = entry.flatMap { VolumeOrder($0.json) }
    outcome = entry.flatMap { entry in
      report.flatMap { VolumeOutcome($0.json, answering: entry.modRevision) }
    }
  }

  func give(_ order: VolumeOrder) -> Intent { .put(place.orderKey, order.json, from: entry) }

  /// Removes the report too, since its node may never come back to do that.
  var withdrawal: [Intent] { [entry, report].compactMap { $0.map(Intent.remove) } }
}
