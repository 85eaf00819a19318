
export{r as StartScreen}from"./startscreen-374fHHOo.js";