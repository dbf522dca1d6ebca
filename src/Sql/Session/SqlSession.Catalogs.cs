using Picodata.Sql.Functions;
using Picodata.Sql.SystemViews;

namespace Picodata.Sql;

public sealed partial class SqlSession
{
    EvaluationContext ISystemAccess.Evaluation => evaluation;
}
