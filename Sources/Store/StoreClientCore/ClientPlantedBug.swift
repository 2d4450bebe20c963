public import Base

/// Bugs in the store's client that the simulator must find.
public enum ClientPlantedBug: String, PlantableBug {
  /// A write whose connection broke is sent again, though a member may have carried it out.
  case lostWriteRepeated = "lost-write-repeated"
  /// A watch goes on at its last event, not behind it.
  case lastEventRepeated = "last-event-repeated"
}
