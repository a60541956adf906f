services:
  web:
    image: app:$TAG-${TAG}
    labels:
      $TAG: keys stay
      default: ${UNSET:-d} ${UNSET-d} ${EMPTY:-d} ${EMPTY-d}.
      replacement: ${TAG:+r} ${TAG+r} ${EMPTY:+r}. ${EMPTY+r} ${UNSET+r}.
      required: ${TAG:?not seen} ${EMPTY?not seen}.
      nested: ${UNSET:-${EMPTY:-${TAG}}} ${TAG:-${UNSET:?not taken}}
      dollar: $$TAG $${TAG} $5 100$ $
      dotenv: $FROM_DOTENV
      unset: <$UNSET>
      project: $COMPOSE_PROJECT_NAME
    deploy: { replicas: "${COUNT:-2}" }
    read_only: ${FLAG:-true}
