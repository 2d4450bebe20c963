import ClusterCore

extension BackupArchive {
  /// The files that the flags of `plan` name, and that this backup lacks.
  func missingFlagFiles(of plan: ClusterPlan) -> [FlagReferencedFile] {
    FlagReferencedFile.all(of: plan).filter { clusterFiles[$0.entry] == nil }
  }
}
