// Mark is the sign of the project: a courtyard between four houses.
export function Mark() {
  return (
    <svg class="mark" viewBox="0 0 48 48" aria-hidden="true">
      <rect width="48" height="48" rx="14" />
      <path d="M13 20v-7h15M35 15v13M35 35H20M13 33V27" />
      <circle cx="24" cy="24" r="4" />
    </svg>
  )
}
