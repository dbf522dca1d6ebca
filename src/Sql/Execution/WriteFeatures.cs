using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>What a session gives the write operators through its <see cref="EvaluationContext"/>.</summary>
internal static class WriteFeatures
{
    extension(EvaluationContext context)
    {
        /// <summary>Gets the table and the ordinal when a statement changes the catalog by <see cref="WidenedColumns"/>.</summary>
        public Action<TableDef, int>? ColumnWidened
        {
            get => context.FindFeature<Action<TableDef, int>>();
            set => context.SetFeature(value!);
        }

        public PendingChecks? PendingChecks
        {
            get => context.FindFeature<PendingChecks>();
            set => context.SetFeature(value!);
        }
    }
}
