/** Values may be passwords, and people share their screens. */
export function ShowValues({ isShown, onChange }: { isShown: boolean; onChange: (isShown: boolean) => void }) {
  return (
    <button type="button" class="quiet" onClick={() => onChange(!isShown)}>
      {isShown ? "Hide values" : "Show values"}
    </button>
  );
}
