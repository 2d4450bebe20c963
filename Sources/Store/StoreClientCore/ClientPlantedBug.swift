public import Base

/// Deliberate bugs in the store client that the simulator must detect.
public enum ClientPlantedBug: String, PlantableBug {
  /// A write is resent after its connection broke, although a member may have applied it.
  case lostWriteRepeated = "lost-write-repeated"
  /// A watch resumes at its last event instead of after it.
  case lastEventRepeated = "last-event-repeated"
}
