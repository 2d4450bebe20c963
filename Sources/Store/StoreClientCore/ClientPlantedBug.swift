#if PLANTED_BUGS
  /// Mistakes of the store's client that the simulation must find. They are compiled in with
  /// `-DPLANTED_BUGS`, and each is chosen at run time.
  public enum ClientPlantedBug: String, CaseIterable, Sendable {
    /// A write whose connection broke is sent again, though a member may have carried it out.
    case lostWriteRepeated = "lost-write-repeated"
    /// A watch goes on at its last event, not behind it.
    case lastEventRepeated = "last-event-repeated"
  }
#endif
