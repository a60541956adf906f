const paths = {
  service: "M12 3l8 4v10l-8 4l-8-4V7zM4 7l8 4l8-4M12 11v10",
  route: "M12 3a9 9 0 1 0 .01 0M3 12h18M12 3c-5 5-5 13 0 18c5-5 5-13 0-18",
  port: "M9 3v5M15 3v5M6 8h12v3a6 6 0 0 1-12 0zM12 17v4",
  volume: "M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0",
  page: "M6 3h12v18H6zM9 8h6M9 12h6M9 16h3",
  clock: "M12 3a9 9 0 1 0 .01 0M12 7v5l3 2",
  chart: "M4 4v16h16M7 15l4-5l3 3l5-7",
  search: "M11 4a7 7 0 1 0 .01 0M16 16l5 5",
  open: "M12 3a9 9 0 1 0 .01 0",
  done: "M12 3a9 9 0 1 0 .01 0M8 12l3 3l5-6",
};

export function Icon({ name }: { name: keyof typeof paths }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}
