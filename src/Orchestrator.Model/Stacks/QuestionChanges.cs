using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Replays the questions in the log of releases 0.6.0 and 0.7.0. Nothing reads them, but the digests in that
/// log cover them.</summary>
internal static class QuestionChanges
{
    private const int MaxQuestions = 100;

    public static Refusal? Note(Draft draft, NoteQuestions note)
    {
        if (draft.Level < FormatLevel.Sixth)
            return Refuse.Invalid(LevelErrors.TooEarly("open questions"));
        if (draft.Stack(note.Stack) is not { } known)
            return null;
        var replaced = note.Added.Select(question => question.Id).Concat(note.Ended);
        var kept = known.Questions.ExceptBy(replaced, question => question.Id);
        var stack = known.Clone();
        stack.Questions.Clear();
        stack.Questions.Add(kept.Concat(note.Added).TakeLast(MaxQuestions));
        draft.Amend(stack);
        return null;
    }
}
